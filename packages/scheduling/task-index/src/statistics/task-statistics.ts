import type { TaskStatus } from '@reeve/tasks';
import { readTimestamp, WORDS } from '../columns/id-words.ts';
import type { IndexRows } from '../columns/index-rows.ts';
import type { IndexFilter } from '../search/index-filter.ts';
import { selectRows } from '../search/row-filter.ts';
import { STATE_NUMBERS } from '../task-row.ts';
import { getFirstStartedAt } from './aggregate.ts';
import { MinuteAggregates } from './minute-aggregates.ts';
import { findInterval, type Intervals } from './time-series.ts';

/** Feeds the index's tasks into per-minute aggregates. A run is counted once both its spec and its status are known. */
export class TaskStatistics {
  readonly aggregates = new MinuteAggregates();
  readonly #rows: IndexRows;

  constructor(rows: IndexRows) {
    this.#rows = rows;
  }

  /** Starts a run whose spec is still to be read. */
  opened(row: number): void {
    this.#rows.columns.dueAfterMs[row] = Number.NaN;
  }

  learnDueAt(row: number, dueAt: number): void {
    const { dueAfterMs } = this.#rows.columns;
    const isFirst = Number.isNaN(dueAfterMs[row]);
    dueAfterMs[row] = dueAt - this.#rows.timeOf(row);
    if (isFirst) this.#countIfComplete(row);
  }

  /** Must be called once per run, after the row has its outcome. */
  finished(row: number, status: TaskStatus): void {
    this.#rows.columns.spanMs[row] = status.finishedAt - (getFirstStartedAt(status) ?? Number.NaN);
    this.#countIfComplete(row);
  }

  /** Counts, for the end of each interval, the unfinished tasks that were ready then. Scans the index. */
  countUnfinished(filter: IndexFilter, intervals: Intervals, now: number): readonly number[] {
    const changes = new Int32Array(intervals.length);
    const open = selectRows(this.#rows, { ...filter, state: ['waiting', 'running'] });
    for (const block of open.oldestFirst()) countChanges(this.#rows, block, { intervals, changes, now });
    let ready = 0;
    return Array.from(changes, (change) => {
      ready += change;
      return ready;
    });
  }

  #countIfComplete(row: number): void {
    const { state, kind } = this.#rows.valuesAt(row);
    const { columns } = this.#rows;
    const dueAt = this.#rows.timeOf(row) + (columns.dueAfterMs[row] as number);
    if (state === 'waiting' || state === 'running' || kind === undefined || Number.isNaN(dueAt)) return;
    const finishedAt = columns.at[row] as number;
    const [spanMs, tookMs] = [columns.spanMs[row] as number, columns.tookMs[row] as number];
    this.aggregates.addFinished(kind, {
      outcome: state,
      attempts: columns.attempts[row] as number,
      dueAt,
      firstStartedAt: Number.isNaN(spanMs) ? undefined : finishedAt - spanMs,
      startedAt: tookMs < 0 ? undefined : finishedAt - tookMs,
      finishedAt,
    });
  }
}

/** Adds 1 to the interval in which each task became ready, and subtracts 1 from that in which it was assigned. */
function countChanges(
  { columns: { ids, cell, at, attempts, dueAfterMs }, cells: { state } }: IndexRows,
  block: Uint32Array,
  { intervals, changes, now }: { readonly intervals: Intervals; readonly changes: Int32Array; readonly now: number },
): void {
  const { waiting } = STATE_NUMBERS;
  for (let index = 0; index < block.length; index += 1) {
    const row = block[index] as number;
    const dueAt = readTimestamp(ids, row * WORDS) + ((dueAfterMs[row] as number) || 0);
    const time = at[row] as number;
    const isWaiting = state[cell[row] as number] === waiting;
    if (isWaiting ? time > now : time <= dueAt || attempts[row] !== 0) continue;
    // A retry becomes ready later than its run became due.
    const first = findInterval(intervals, isWaiting && time > dueAt ? time : dueAt);
    changes[first] = (changes[first] as number) + 1;
    if (isWaiting) continue;
    const last = findInterval(intervals, time);
    changes[last] = (changes[last] as number) - 1;
  }
}
