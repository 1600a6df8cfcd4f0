import { type IndexRows, OTHER_KEYS } from './columns/index-rows.ts';
import { STATE_NUMBERS } from './task-row.ts';

/** The unfinished tasks with one concurrency key. */
export interface KeyLoad {
  readonly key: string;
  readonly running: number;
  /** Waiting tasks that are due. */
  readonly ready: number;
}

/** The load on every concurrency key. */
export interface KeyLoads {
  readonly keys: readonly KeyLoad[];
  /** Unfinished tasks whose keys did not fit into the key table. */
  readonly uncounted: number;
}

/** Counts tasks per key in one scan: a few milliseconds per million tasks, and skipped if no task has keys. */
export function countKeyLoads(rows: IndexRows, now: number): KeyLoads {
  const { size } = rows.keys;
  const [running, ready] = [new Uint32Array(size), new Uint32Array(size)];
  if (size > 1) countInto({ running, ready }, rows, now);
  const loads = new Map<string, { key: string; running: number; ready: number }>();
  let uncounted = 0;
  for (let number = 1; number < size; number += 1) {
    const [runs, waits] = [running[number] as number, ready[number] as number];
    if (runs + waits === 0) continue;
    const keys = rows.keys.at(number) ?? [];
    if (keys === OTHER_KEYS) uncounted += runs + waits;
    else
      for (const key of keys) {
        const load = loads.getOrInsert(key, { key, running: 0, ready: 0 });
        load.running += runs;
        load.ready += waits;
      }
  }
  return { keys: [...loads.values()], uncounted };
}

/** Counts tasks by interned key list. */
function countInto(
  { running, ready }: { readonly running: Uint32Array; readonly ready: Uint32Array },
  rows: IndexRows,
  now: number,
): void {
  const { keys, at } = rows.columns;
  const { length } = rows.oldestFirst();
  for (let row = 0; row < length; row += 1) {
    const number = keys[row] as number;
    if (number === 0) continue;
    const state = rows.stateAt(row);
    if (state === STATE_NUMBERS.running) running[number] = (running[number] as number) + 1;
    else if (state === STATE_NUMBERS.waiting && (at[row] as number) <= now)
      ready[number] = (ready[number] as number) + 1;
  }
}
