import { expect, test } from '@jest/globals';
import type { Change, Commit } from '../history.ts';
import { Ledger } from './ledger.ts';
import { checkSignalAudit } from './signal-audit.ts';

const ID = 'task';
const ENTRY = `/reeve/steps/00/${ID}/first`;
const ASSIGNMENT = `/reeve/assignments/w1/${ID}`;

const record = (op: Change['op'], value: number): Change => ({
  op,
  path: ENTRY,
  data: { name: 'first', state: 'succeeded', value },
});

/** Returns the violated rules after a worker has recorded one step and then made these changes, one per transaction. */
function findViolations(changes: readonly Change[]): string[] {
  const rules: string[] = [];
  const ledger = new Ledger(({ rule }) => rules.push(rule));
  const all: readonly Change[] = [
    { op: 'create', path: '/reeve/workers/w1', data: {} },
    {
      op: 'create',
      path: `/reeve/tasks/00/${ID}`,
      data: { work: { kind: 'handler', handler: 'durable', payload: {} } },
    },
    { op: 'create', path: ASSIGNMENT, data: {} },
    record('create', 3),
    ...changes,
  ];
  for (const [at, change] of all.entries()) {
    const commit: Commit = {
      atMs: at,
      position: at,
      zxid: at + 1,
      session: 's',
      changes: [change],
      closesSession: false,
    };
    ledger.apply(commit);
  }
  return [...rules, ...[...ledger.journals.findLeftovers(ledger.tasks)].map(({ rule }) => rule)];
}

test('a repeated write of the same result is no violation', () => {
  expect(findViolations([record('set_data', 3)])).toEqual([]);
});

test.each<[string, Parameters<typeof findViolations>]>([
  ['journal-fence', [[{ op: 'delete', path: ASSIGNMENT }, record('set_data', 3)]]],
  ['entry-changed', [[record('set_data', 4)]]],
  ['entry-changed', [[{ op: 'set_data', path: ENTRY, data: { name: 'first', state: 'pending', generation: 1 } }]]],
  ['leftover', [[{ op: 'delete', path: `/reeve/tasks/00/${ID}` }]]],
])('the journal checker reports %s', (rule, history) => {
  expect(findViolations(...history)).toContain(rule);
});

test.each([
  [0, 1],
  [1, 0],
  [2, 1],
])('the audit checker, given %d entries for one signal, reports %d violations', (count, violations) => {
  const changes: readonly Change[] = [
    { op: 'create', path: `/reeve/signals/00/${ID}/~${'h'.repeat(22)}` },
    { op: 'create', path: `/reeve/signals/00/${ID}/go~hash` },
    { op: 'set_data', path: '/reeve/audit-log/pages/0', data: { signalled: Array(count).fill(ID) } },
  ];
  const commit = { atMs: 0, position: 0, zxid: 1, session: 's', changes, closesSession: false };
  expect([...checkSignalAudit([commit])]).toHaveLength(violations);
});
