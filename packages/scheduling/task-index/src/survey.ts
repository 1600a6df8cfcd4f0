import type { TaskId } from '@reeve/tasks';
import { timeOfWords, WORDS } from './id-words.ts';
import type { IndexRows } from './index-rows.ts';
import { type RowSpan, spansOf } from './row-selection.ts';
import type { TaskColumns } from './task-columns.ts';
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

/** Numbers by state, or by kind. */
interface Tallies {
  readonly counts: Uint32Array;
  readonly ready: Uint32Array;
  readonly delayed: Uint32Array;
  readonly running: Uint32Array;
  readonly since: Float64Array;
  readonly oldest: Uint32Array;
}

/** Looks at each task once: some milliseconds for a million. */
export function surveyOf(rows: IndexRows, now: number): Survey {
  const size = rows.kinds.size;
  const counts = new Uint32Array(STATES.length);
  const [ready, delayed, running] = [new Uint32Array(size), new Uint32Array(size), new Uint32Array(size)];
  const since = new Float64Array(size).fill(Number.POSITIVE_INFINITY);
  const oldest = new Uint32Array(size);
  const tallies = { counts, ready, delayed, running, since, oldest };
  for (const span of spansOf(rows.length)) countInto(tallies, rows.columns, { ...span, now });
  const open: OpenTasks[] = [];
  for (let of = 1; of < size; of += 1) {
    const counted = { ready: ready[of] as number, delayed: delayed[of] as number, running: running[of] as number };
    if (counted.ready + counted.delayed + counted.running === 0) continue;
    const first =
      counted.ready === 0 ? {} : { readySince: since[of] as number, oldest: rows.idOf(oldest[of] as number) };
    open.push({ kind: rows.kinds.at(of) as TaskKind, ...counted, ...first });
  }
  return { counts: countsOf(counts), open };
}

function countInto(
  { counts, ready, delayed, running, since, oldest }: Tallies,
  { ids, state, kind, at }: TaskColumns,
  { from, to, now }: RowSpan & { readonly now: number },
): void {
  const { waiting: WAITING, running: RUNNING } = STATE_NUMBERS;
  for (let row = from; row < to; row += 1) {
    const number = state[row] as number;
    counts[number] = (counts[number] as number) + 1;
    if (number !== WAITING && number !== RUNNING) continue;
    const of = kind[row] as number;
    const column = number === RUNNING ? running : (at[row] as number) > now ? delayed : ready;
    column[of] = (column[of] as number) + 1;
    if (column !== ready) continue;
    const readyAt = Math.max(timeOfWords(ids, row * WORDS), at[row] as number);
    if (readyAt >= (since[of] as number)) continue;
    since[of] = readyAt;
    oldest[of] = row;
  }
}

function countsOf(counts: Uint32Array): StateCounts {
  const states = STATES.filter((state) => state !== 'gone');
  return Object.fromEntries(states.map((state) => [state, counts[STATE_NUMBERS[state]]])) as unknown as StateCounts;
}
