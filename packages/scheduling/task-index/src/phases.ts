import type { IndexRows } from './columns/index-rows.ts';
import type { TaskColumns } from './columns/task-columns.ts';
import type { RowTest } from './search/row-selection.ts';
import { STATE_NUMBERS } from './task-row.ts';

/**
 * The phases of a waiting task, indexed by number. `sleeping`: suspended, and not due. `retrying`: an attempt has
 * failed. `delayed`: not started, and not due. `ready`: any other.
 */
export const PHASES = ['ready', 'delayed', 'retrying', 'sleeping'] as const;
/** The phase of a waiting task. */
export type Phase = (typeof PHASES)[number];

const [READY, DELAYED, RETRYING, SLEEPING] = [0, 1, 2, 3];

/** Returns the phase number of a row that is waiting. */
export function phaseAt({ at, attempts, suspended }: TaskColumns, row: number, now: number): number {
  const isDue = (at[row] as number) <= now;
  if (suspended[row] !== 0) return isDue ? READY : SLEEPING;
  if (attempts[row] !== 0) return RETRYING;
  return isDue ? READY : DELAYED;
}

/** Passes the waiting rows that are in one of these phases at `now`. */
export function inPhases({ columns, cells: { state } }: IndexRows, phases: readonly Phase[], now: number): RowTest {
  const fitting = Uint8Array.from(PHASES, (phase) => Number(phases.includes(phase)));
  const { cell } = columns;
  const { waiting } = STATE_NUMBERS;
  return (block) => {
    let passed = 0;
    for (let at = 0; at < block.length; at += 1) {
      const row = block[at] as number;
      block[passed] = row;
      if (state[cell[row] as number] === waiting) passed += fitting[phaseAt(columns, row, now)] as number;
    }
    return block.subarray(0, passed);
  };
}
