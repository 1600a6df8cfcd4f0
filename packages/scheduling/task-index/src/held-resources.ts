import type { Resources } from '@reeve/tasks';
import type { IndexRows } from './columns/index-rows.ts';
import { cellMask } from './search/row-filter.ts';

/** Sums the needs of the running tasks by worker id. Reads only the cells. */
export function sumHeldResources(rows: IndexRows): ReadonlyMap<string, Resources> {
  const { cells } = rows;
  const held = new Map<string, Map<string, number>>();
  for (const cell of cells.among(cellMask(rows, { state: ['running'] }))) {
    const needs = rows.kinds.at(cells.kind[cell] as number)?.needs;
    const workerId = rows.workers.at(cells.worker[cell] as number)?.workerId;
    if (needs === undefined || workerId === undefined) continue;
    const sums = held.getOrInsertComputed(workerId, () => new Map());
    for (const [name, amount] of Object.entries(needs)) {
      // Amounts have three decimals, so rounding removes only the floating-point error.
      sums.set(name, Math.round(((sums.get(name) ?? 0) + amount * (cells.tasks[cell] as number)) * 1_000) / 1_000);
    }
  }
  return new Map([...held].map(([workerId, sums]) => [workerId, Object.fromEntries(sums)]));
}
