import type { IndexRows } from './columns/index-rows.ts';
import { PHASES, type Phase, phaseAt } from './phases.ts';
import type { IndexFilter } from './search/index-filter.ts';
import { selectRows } from './search/row-filter.ts';
import { type StateCounts, toStateCounts } from './survey.ts';
import { STATE_NUMBERS, STATES } from './task-row.ts';

/** Numbers of tasks. The phases add up to `states.waiting`. */
export interface TaskCounts {
  readonly tasks: number;
  readonly states: StateCounts;
  readonly phases: Readonly<Record<Phase, number>>;
}

/** Counts the matching tasks by state and phase, in one scan. */
export function countTasks(rows: IndexRows, filter: IndexFilter, now: number): TaskCounts {
  const tallies = { states: new Uint32Array(STATES.length), phases: new Uint32Array(PHASES.length), now };
  for (const block of selectRows(rows, filter).oldestFirst()) countInto(tallies, block, rows);
  return {
    tasks: tallies.states.reduce((sum, count) => sum + count, 0),
    states: toStateCounts(tallies.states),
    phases: Object.fromEntries(PHASES.map((phase, number) => [phase, tallies.phases[number]])) as TaskCounts['phases'],
  };
}

function countInto(
  { states, phases, now }: { readonly states: Uint32Array; readonly phases: Uint32Array; readonly now: number },
  block: Uint32Array,
  { columns, cells: { state } }: IndexRows,
): void {
  const { cell } = columns;
  const { waiting } = STATE_NUMBERS;
  for (let at = 0; at < block.length; at += 1) {
    const row = block[at] as number;
    const number = state[cell[row] as number] as number;
    states[number] = (states[number] as number) + 1;
    if (number !== waiting) continue;
    const phase = phaseAt(columns, row, now);
    phases[phase] = (phases[phase] as number) + 1;
  }
}
