import { expect, test } from '@jest/globals';
import type { TaskReport } from '@reeve/sdk';
import type { JournalEntry } from '@reeve/tasks/journal';
import { SPEC_DEFAULTS, type TaskId } from '@reeve/tasks/task';
import type { Run } from '../src/run/model/run-events.ts';
import { findActivity, findFailingItem, listItems } from '../src/run/model/run-items.ts';

function toRun(fields: Partial<TaskReport>, steps: readonly JournalEntry[]): Run {
  const spec = { ...SPEC_DEFAULTS, work: { kind: 'handler', handler: 'a', payload: null }, submittedAt: 0 } as const;
  const task: TaskReport = { taskId: 'id' as TaskId, state: 'failed', attempts: [], spec, ...fields };
  return { task, journal: { steps, signals: [] }, family: undefined, workflow: undefined };
}

test.each([
  ['Step "a" failed: busy', 'a'],
  ['Cannot pay: busy', 'b'],
  ['x is not a function', undefined],
])('findFailingItem() attributes the error %j to step %s', (message, expected) => {
  const failed = {
    kind: 'step',
    state: 'failed',
    startedAt: 1,
    error: { code: 'step_failed', message: 'busy' },
  } as const;
  const status = { outcome: 'failed', attempts: 1, finishedAt: 9, error: { code: 'handler_failed', message } } as const;
  const run = toRun(
    { status },
    ['a', 'b'].map((name) => ({ ...failed, name })),
  );
  expect(findFailingItem(run, listItems(run, 10))?.name).toBe(expected);
});

test('findFailingItem() does not take two encrypted messages for equal', () => {
  const error = { code: 'handler_failed', message: '[encrypted with key a]' } as const;
  const status = { outcome: 'failed', attempts: 1, finishedAt: 9, error } as const;
  const run = toRun({ status }, [{ name: 'caught', kind: 'step', state: 'failed', startedAt: 1, error }]);
  expect(findFailingItem(run, listItems(run, 10))).toBeUndefined();
});

test('findActivity() counts the tries of a step as work, but neither its backoff nor the attempt around it', () => {
  const failedTries = [{ attempt: 1, startedAt: 1, finishedAt: 2, error: { message: 'busy' } }];
  const attempts = [{ attempt: 1, workerId: 'w', startedAt: 0, endedAt: 99, code: 'succeeded' }];
  const run = toRun({ attempts }, [
    {
      name: 'a',
      kind: 'step',
      state: 'succeeded',
      startedAt: 1,
      finishedAt: 91,
      failedTries,
      lastTry: { startedAt: 90 },
    },
  ]);
  expect(findActivity(run, listItems(run, 100)).work).toEqual([
    { from: 1, to: 2 },
    { from: 90, to: 91 },
  ]);
});
