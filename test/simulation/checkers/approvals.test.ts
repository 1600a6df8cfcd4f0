import { expect, test } from '@jest/globals';
import type { ApprovalRun } from '../history.ts';
import { checkApprovals } from './approvals.ts';

const toRun = (run: number, answers: Readonly<Record<string, string>>, received: string): ApprovalRun => ({
  ...{ taskId: 'flow', run, needed: 1, received: [received] },
  approvals: Object.entries(answers).map(([id, answer]) => ({ id, name: 'approve', answer })),
});

test.each([
  [true, '1 0', []],
  [true, '0 0', ['signal-stale']],
  [false, '1 0', ['signal-discarded']],
])('a run whose retry has named the step (%s) receives %s: %j', (isAwaitedAgain, received, rules) => {
  const runs = [
    toRun(0, { '0 0': 'accepted' }, '0 0'),
    { ...toRun(1, { '1 0': 'accepted' }, received), isAwaitedAgain },
  ];
  expect([...checkApprovals(runs)].map(({ rule }) => rule)).toEqual(rules);
});
