import { describe, expect, test } from '@jest/globals';
import { type FamilyEntry, FamilyRecord, toResets } from '@reeve/tasks';
import { toCheckpointEntries } from '../src/families/former-checkpoint.ts';
import { refuseResetSteps } from '../src/families/reset-refusals.ts';

const reset = (run: number, more = {}): FamilyEntry => ({ kind: 'reset', step: 'a', run, ...more });
const end = (run: number, state: 'succeeded' | 'failed'): FamilyEntry => ({ kind: 'end', step: 'a', run, state });
const refuse = (run: number, entries: readonly FamilyEntry[], freshRun?: number) =>
  refuseResetSteps(new FamilyRecord({ run, freshRun }, [end(0, 'succeeded'), ...entries]));

describe('a worker of version 1.2', () => {
  test.each<[string, number, FamilyEntry[]]>([
    ['this run starts over', 1, [reset(1)]],
    ['has started over and succeeded in this run', 1, [reset(1), end(1, 'succeeded')]],
    ['an earlier retry has not reached', 2, [reset(1)]],
    ['has failed since it started over', 2, [reset(1), end(1, 'failed')]],
    ['starts over a second time', 2, [reset(1), reset(2)]],
  ])('is refused a step that %s', (_, run, entries) => {
    const failure = { message: expect.stringContaining('older than version 1.3'), started: false };
    expect(refuse(run, entries)).toMatchObject({ failures: { run, steps: [{ step: 'a', failure, indexes: [-1] }] } });
  });

  test.each<[string, number, FamilyEntry[], number?]>([
    ['no step starts over', 1, []],
    ['the earlier tasks are deleted', 2, [reset(1), reset(2, { hasDeletedTasks: true })]],
    ['the step has succeeded in a later past run', 2, [reset(1), end(1, 'succeeded')]],
    ['a fresh retry has followed', 2, [reset(1)], 2],
  ])('may continue if %s', (...[, run, entries, freshRun]) => {
    expect(refuse(run, entries, freshRun)).toEqual({});
  });
});

test('the refusals of a large correction fit into a checkpoint', () => {
  const steps = Array.from({ length: 5_000 }, (_, at) => `step${at}`);
  expect(JSON.stringify(refuse(1, toResets(steps, 1))).length).toBeLessThan(64 * 1024);
});

test('a new worker adopts the failures of a checkpoint, and not its refusals', () => {
  const refusals = refuse(1, [reset(1)]).failures?.steps ?? [];
  const failure = { kind: 'failed', key: 'b', message: 'refused', started: false } as const;
  const failures = { run: 1, steps: [...refusals, { step: 'b', failure, indexes: [-1] }] };
  expect(toCheckpointEntries({ failures }, 1)).toEqual([{ ...failure, kind: 'failure', step: 'b', run: 1 }]);
});
