import { HAND_BACK_MS_MAX, type TaskId } from '@reeve/tasks';
import { readTimestamp, WORDS } from './columns/id-words.ts';
import type { IndexRows } from './columns/index-rows.ts';
import { HANDED_BACK } from './columns/task-columns.ts';
import { cellMask } from './search/row-filter.ts';
import { type RowSpan, splitIntoSpans } from './search/row-selection.ts';
import { type IndexedState, STATE_NUMBERS, STATES, type TaskKind } from './task-row.ts';

/** Number of tasks in each state. */
export type StateCounts = Readonly<Record<IndexedState, number>>;

/** The unfinished tasks of one kind. */
export interface OpenTasks {
  readonly kind: TaskKind;
  /** Waiting tasks that are due. */
  readonly ready: number;
  /** Waiting tasks that are not due yet. */
  readonly delayed: number;
  readonly running: number;
  /** How many of all these wait for code with their branch of a `changed()` call, if any do. */
  readonly handedBack?: number;
  /** When the longest-waiting ready task became due, in milliseconds since the epoch. */
  readonly readySince?: number;
  /** The oldest ready task. */
  readonly oldest?: TaskId;
}

/** A summary of all tasks. */
export interface Survey {
  readonly counts: StateCounts;
  readonly open: readonly OpenTasks[];
  /** Every kind that has a task, finished or not. */
  readonly kinds: readonly TaskKind[];
}

/** Arrays indexed by kind. */
interface Tallies {
  readonly delayed: Uint32Array;
  readonly handedBack: Uint32Array;
  readonly since: Float64Array;
  readonly oldest: Uint32Array;
}

/** Summarizes the index. Totals come from the cells, but telling ready from delayed tasks takes a scan. */
export function surveyRows(rows: IndexRows, now: number): Survey {
  const { cells } = rows;
  const size = rows.kinds.size;
  const waiting = cells.tasksBy('kind', cellMask(rows, { state: ['waiting'] }));
  const running = cells.tasksBy('kind', cellMask(rows, { state: ['running'] }));
  const since = new Float64Array(size).fill(Number.POSITIVE_INFINITY);
  const tallies = {
    delayed: new Uint32Array(size),
    handedBack: new Uint32Array(size),
    since,
    oldest: new Uint32Array(size),
  };
  for (const span of splitIntoSpans(rows.length)) countInto(tallies, rows, { ...span, now });
  const open: OpenTasks[] = [];
  for (let of = 1; of < size; of += 1) {
    const delayed = tallies.delayed[of] as number;
    const counted = { ready: (waiting[of] as number) - delayed, delayed, running: running[of] as number };
    if (counted.ready + counted.delayed + counted.running === 0) continue;
    const first =
      counted.ready === 0 ? {} : { readySince: since[of] as number, oldest: rows.idOf(tallies.oldest[of] as number) };
    const handedBack = tallies.handedBack[of] as number;
    open.push({ kind: rows.kinds.at(of) as TaskKind, ...counted, ...first, ...(handedBack > 0 && { handedBack }) });
  }
  const all = cells.tasksBy('kind').subarray(0, size);
  const kinds = [...all.keys()].flatMap((of) => (all[of] === 0 ? [] : (rows.kinds.at(of) ?? [])));
  return { counts: toStateCounts(cells.tasksBy('state')), open, kinds };
}

function countInto(
  { delayed, handedBack, since, oldest }: Tallies,
  { columns: { ids, cell, at, suspended, dueAfterMs }, cells: { state, kind } }: IndexRows,
  { from, to, now }: RowSpan & { readonly now: number },
): void {
  const { waiting, running } = STATE_NUMBERS;
  for (let row = from; row < to; row += 1) {
    const number = cell[row] as number;
    const isWaiting = state[number] === waiting;
    if (!isWaiting && state[number] !== running) continue;
    const of = kind[number] as number;
    if (suspended[row] === HANDED_BACK && (isWaiting || now - (at[row] as number) < HAND_BACK_MS_MAX))
      handedBack[of] = (handedBack[of] as number) + 1;
    if (!isWaiting) continue;
    const notBefore = at[row] as number;
    if (notBefore > now) {
      delayed[of] = (delayed[of] as number) + 1;
      continue;
    }
    // The id is older than the run after a manual retry, and may be for a child or an outbox row.
    const dueAt = readTimestamp(ids, row * WORDS) + Math.round((dueAfterMs[row] as number) || 0);
    const readyAt = Math.max(dueAt, notBefore);
    if (readyAt >= (since[of] as number)) continue;
    since[of] = readyAt;
    oldest[of] = row;
  }
}

export function toStateCounts(counts: Uint32Array): StateCounts {
  const states = STATES.filter((state) => state !== 'gone');
  return Object.fromEntries(states.map((state) => [state, counts[STATE_NUMBERS[state]]])) as unknown as StateCounts;
}
