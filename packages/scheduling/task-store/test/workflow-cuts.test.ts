import { describe, expect, test } from '@jest/globals';
import { type FamilyEntry, FamilyRecord, type TaskId } from '@reeve/tasks';
import { inferCuts } from '../src/migration/record-workflow-cuts.ts';

const task = { handler: 'work' };
const workflow = {
  version: 3,
  steps: {
    quote: { task },
    withdraw: { undoes: 'quote', task },
    mail: { after: 'quote', allowFailure: true, task },
    approve: { after: 'quote', signal: 'approve' },
    order: { after: 'approve', task },
    alert: { after: 'order', run: 'finished', task },
  },
} as const;

const ended = (step: string, state: string) => ({ kind: 'end', step, run: 0, state }) as const;
const ran = (key: string, state: string): FamilyEntry[] => [
  { kind: 'child', key, taskId: key as TaskId, run: 0 },
  ended(key, state),
];
const FIRST_RUN: readonly FamilyEntry[] = [
  ...ran('quote', 'succeeded'),
  ...ran('mail', 'failed'),
  { kind: 'tolerated', step: 'mail', run: 0 },
  ended('approve', 'succeeded'),
  ...ran('order', 'failed'),
  ...ran('alert', 'succeeded'),
];

describe('inferCuts() of a retry from before the migration', () => {
  test.each<[string, readonly FamilyEntry[], string]>([
    ['keeps an allowed failure, and repeats a clean-up', [], 'kept mail, reset alert'],
    [
      'waits again for a signal behind an undone step',
      ran('withdraw', 'succeeded'),
      'kept mail, reset approve, reset alert',
    ],
    [
      'passes a reset on',
      [{ kind: 'reset', step: 'quote', run: 1 }],
      'reset mail, reset approve, reset order, reset alert',
    ],
  ])('%s, once', async (_, later, expected) => {
    const entries = [...FIRST_RUN, ...later];
    const cuts = await inferCuts(workflow, new FamilyRecord({ run: 1 }, entries));
    expect(cuts.map((cut) => `${cut.kind} ${'step' in cut && cut.step}`).join(', ')).toBe(expected);
    expect(await inferCuts(workflow, new FamilyRecord({ run: 1 }, [...entries, ...cuts]))).toEqual([]);
  });
});
