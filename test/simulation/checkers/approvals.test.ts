import { expect, test } from '@jest/globals';
import type { ApprovalRun } from '../history.ts';
import { checkApprovals } from './approvals.ts';

const toRun = (run: number, answers: Readonly<Record<string, string>>, received: string): ApprovalRun => ({
  ...{ taskId: 'flow', run, needed: 1, received: [received] },
  approvals: Object.entries(answers).map(([id, answer]) => ({ id, name: 'approve', answer })),
});

test.each([
  ['wait_closed', 'accepted', []],
  ['wait_closed', 'duplicate', []],
  ['accepted', 'accepted', ['signal-refused', 'signal-stale']],
  ['accepted', 'duplicate', ['signal-refused', 'signal-stale']],
])('an id that was answered with %s, and then with %s, ends the step of the next run: %j', (first, second, rules) => {
  const runs = [
    toRun(0, { '0 0': first, '0 1': 'accepted' }, '0 1'),
    toRun(1, { '0 0': second, '1 0': 'wait_closed' }, '0 0'),
  ];
  expect([...checkApprovals(runs)].map(({ rule }) => rule)).toEqual(rules);
});
