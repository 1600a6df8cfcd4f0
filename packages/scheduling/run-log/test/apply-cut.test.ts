import { expect, test } from '@jest/globals';
import type { Cut, JournalEntry, TaskId } from '@reeve/tasks';
import { RUN_END_ENTRY, toUndoName } from '@reeve/tasks/journal';
import * as fc from 'fast-check';
import { applyCut, planRetry, readCalls } from '../src/index.ts';

const taskId = 'root' as TaskId;

const step = fc.record({
  fails: fc.boolean(),
  isThrown: fc.boolean(),
  /** How many earlier outcomes it has overlapped. */
  overlaps: fc.nat(2),
  option: fc.constantFrom('none', 'undo', 'repeatable'),
});

const journal = fc.array(step, { minLength: 1, maxLength: 6 }).map((steps): JournalEntry[] => {
  const common = { kind: 'step', startedAt: 0 } as const;
  const entries = steps.flatMap(({ fails, overlaps, option }, at): JournalEntry[] => {
    const [name, state] = [`s${at}`, fails ? 'failed' : 'succeeded'] as const;
    const entry = { ...common, name, state, order: at + 1, after: Math.max(0, at - overlaps) };
    if (option !== 'undo') return [option === 'none' ? entry : { ...entry, repeatable: true }];
    return [
      { ...entry, undoable: true },
      { ...common, name: toUndoName(name), state: 'succeeded', undoes: name },
    ];
  });
  const thrown = steps.flatMap(({ fails, isThrown }, at) => (fails && isThrown ? at + 1 : []));
  return [...entries, { ...common, name: RUN_END_ENTRY, state: 'failed', value: { thrown } }];
});

const request = fc.record(
  { keep: fc.boolean(), repeatCaught: fc.boolean(), from: fc.constantFrom(['s0'], ['s2']) },
  { requiredKeys: [] },
);

test('applyCut() reopens and renews exactly the steps that the plan shows', async () => {
  const property = fc.property(journal, request, (entries, flags) => {
    const plan = planRetry({ taskId, kind: 'durable', calls: readCalls(entries) }, flags);
    if (plan.refused !== undefined) return;
    const pending = applyCut(entries, plan.tasks[0]?.cut as Cut).filter(({ state }) => state === 'pending');
    const planned = [...plan.reopen, ...plan.discard].map(({ name, renewed }) => [name, renewed === true]);
    expect(pending.map(({ name, generation }) => [name, generation === 1])).toEqual(planned.sort());
  });
  await fc.assert(property, { numRuns: 2_000 });
});
