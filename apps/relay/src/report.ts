import type { OutboxReport } from '@reeve/tasks';
import { HELD, type OutboxTable, READY, type StateCount } from './outbox-table.ts';

/** @param at a time before the rows were counted */
export async function buildReport(
  counts: readonly StateCount[],
  { table, at, lateAfterMs }: { readonly table: OutboxTable; readonly at: number; readonly lateAfterMs: number },
): Promise<OutboxReport> {
  const ordered = counts.toSorted((a, b) => a.firstSeq - b.firstSeq);
  const held = ordered.filter(({ state }) => state.startsWith(HELD));
  const waiting = [...ordered.filter(({ state }) => state === READY), ...held];
  const invalid = ordered.filter(({ state }) => state !== READY && !state.startsWith(HELD));
  const sum = (some: readonly StateCount[]) => some.reduce((total, { rows }) => total + rows, 0);
  const readError = async ([first]: readonly StateCount[]) => first && table.readError(first.firstSeq);
  const ageMs = waiting.reduce((oldest, { oldestAgeMs }) => Math.max(oldest, oldestAgeMs), 0);
  return {
    ...{ at, lateAfterMs, waiting: sum(waiting), held: sum(held), invalid: sum(invalid) },
    oldestAt: waiting.length === 0 ? undefined : Math.max(0, Math.round(at - ageMs)),
    heldError: await readError(held),
    invalidError: await readError(invalid),
  };
}
