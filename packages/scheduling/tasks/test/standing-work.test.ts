import { expect, test } from '@jest/globals';
import { hasStandingWork, type JournalEntry, listUndoneChildKeys, mayHaveHadEffect } from '../src/durable/journal.ts';
import type { TaskStatus } from '../src/records/task.ts';

const step = (fields: Partial<JournalEntry>): JournalEntry => ({
  name: 'a',
  kind: 'step',
  state: 'succeeded',
  startedAt: 0,
  ...fields,
});
const undo = (undoes: string, state: JournalEntry['state']) => step({ name: `reeve:undo ${undoes}`, undoes, state });
const failed = (code: string) => step({ state: 'failed', error: { code, message: 'no' } });
const TIMEOUT = { attempt: 1, startedAt: 0, finishedAt: 1, error: { code: 'timed_out', message: 'no' } };
const UNDONE = { ...TIMEOUT, undone: true } as const;

test.each<[string, boolean, JournalEntry[]]>([
  ['a success', true, [step({})]],
  ['an undone success', false, [step({ undoable: true }), undo('a', 'succeeded')]],
  ['a failed undo', true, [step({ undoable: true }), undo('a', 'failed')]],
  ['a step that has thrown', false, [failed('step_failed')]],
  ['an interrupted step', true, [failed('aborted')]],
  ['a step that was interrupted before it began', false, [{ ...failed('aborted'), wasIdle: true }]],
  ['a step that an earlier run has undone', false, [step({ state: 'pending', generation: 1 })]],
  ['such a step that has begun again', true, [step({ state: 'pending', generation: 1, undoable: true })]],
  ['a throw after a timeout', true, [{ ...failed('step_failed'), generation: 1, failedTries: [TIMEOUT] }]],
  ['a throw after an undone timeout', false, [{ ...failed('step_failed'), failedTries: [UNDONE] }]],
  ['a timeout after an undone one', true, [{ ...failed('step_failed'), failedTries: [UNDONE, TIMEOUT] }]],
  ['a received signal', true, [step({ kind: 'signal', signal: { name: 'paid', payload: null } })]],
  ['a sleep', false, [step({ kind: 'sleep' })]],
])('hasStandingWork() of %s is %s', (_, expected, entries) => {
  expect(hasStandingWork(entries)).toBe(expected);
});

test.each<[string, number, number, boolean]>([
  ['handler_failed', 1, 0, false],
  ['cancelled', 0, 0, false],
  ['cancelled', 0, 1, true],
  ['cancelled', 1, 0, true],
  ['timed_out', 1, 0, true],
  ['result_invalid', 1, 0, true],
])('mayHaveHadEffect() after %s with %d attempts in run %d is %s', (code, attempts, run, expected) => {
  expect(mayHaveHadEffect({ status: { attempts, error: { code } } as TaskStatus, run })).toBe(expected);
});

test('listUndoneChildKeys() lists the children of earlier runs, and the current one once it is undone', () => {
  const child = step({ name: 'reeve:child a', generation: 1, undoable: true });
  expect(listUndoneChildKeys([child])).toEqual(['a']);
  expect(listUndoneChildKeys([child, undo(child.name, 'succeeded')])).toEqual(['a', 'a (run 2)']);
});
