import type { TaskId } from '@reeve/tasks';
import { timeOfWords, WORDS } from './id-words.ts';
import type { IndexRows } from './index-rows.ts';
import { cellsOf } from './row-filter.ts';
import { type RowSpan, spansOf } from './row-selection.ts';
import { type IndexedState, STATE_NUMBERS, STATES, type TaskKind } from './task-row.ts';

/** How many tasks there are in each state. */
export type StateCounts = Readonly<Record<IndexedState, number>>;

/** Tasks of one kind that have not ended. */
export interface OpenTasks {
  readonly kind: TaskKind;
  /** They wait, and could start now. */
  readonly ready: number;
  /** Their time has not come. */
  readonly delayed: number;
  readonly running: number;
  /** When the first of the ready ones could have started, milliseconds since the epoch. */
  readonly readySince?: number;
  /** A task that is ready: the oldest. */
  readonly oldest?: TaskId;
}

/** What stands where. */
export interface Survey {
  readonly counts: StateCounts;
  readonly open: readonly OpenTasks[];
}

/** Numbers by kind. */
interface Tallies {
  readonly delayed: Uint32Array;
  readonly since: Float64Array;
  readonly oldest: Uint32Array;
}

/** The cells have the numbers. Each waiting task is looked at, as the time says whether it is ready. */
export function surveyOf(rows: IndexRows, now: number): Survey {
  const { cells } = rows;
  const size = rows.kinds.size;
  const waiting = cells.tasksBy('kind', cellsOf(rows, { state: ['waiting'] }));
  const running = cells.tasksBy('kind', cellsOf(rows, { state: ['running'] }));
  const since = new Float64Array(size).fill(Number.POSITIVE_INFINITY);
  const tallies = { delayed: new Uint32Array(size), since, oldest: new Uint32Array(size) };
  for (const span of spansOf(rows.length)) countInto(tallies, rows, { ...span, now });
  const open: OpenTasks[] = [];
  for (let of = 1; of < size; of += 1) {
    const delayed = tallies.delayed[of] as number;
    const counted = { ready: (waiting[of] as number) - delayed, delayed, running: running[of] as number };
    if (counted.ready + counted.delayed + counted.running === 0) continue;
    const first =
      counted.ready === 0 ? {} : { readySince: since[of] as number, oldest: rows.idOf(tallies.oldest[of] as number) };
    open.push({ kind: rows.kinds.at(of) as TaskKind, ...counted, ...first });
  }
  return { counts: countsOf(cells.tasksBy('state')), open };
}

function countInto(
  { delayed, since, oldest }: Tallies,
  { columns: { ids, cell, at }, cells: { state, kind } }: IndexRows,
  { from, to, now }: RowSpan & { readonly now: number },
): void {
  const { waiting } = STATE_NUMBERS;
  for (let row = from; row < to; row += 1) {
    const number = cell[row] as number;
    if (state[number] !== waiting) continue;
    const of = kind[number] as number;
    const notBefore = at[row] as number;
    if (notBefore > now) {
      delayed[of] = (delayed[of] as number) + 1;
      continue;
    }
    const readyAt = Math.max(timeOfWords(ids, row * WORDS), notBefore);
    if (readyAt >= (since[of] as number)) continue;
    since[of] = readyAt;
    oldest[of] = row;
  }
}

function countsOf(counts: Uint32Array): StateCounts {
  const states = STATES.filter((state) => state !== 'gone');
  return Object.fromEntries(states.map((state) => [state, counts[STATE_NUMBERS[state]]])) as unknown as StateCounts;
}
