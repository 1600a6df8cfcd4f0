import type { TaskStatus } from '@reeve/tasks';
import { readTimestamp, WORDS } from '../id-words.ts';
import type { IndexFilter } from '../index-filter.ts';
import type { IndexRows } from '../index-rows.ts';
import { selectRows } from '../row-filter.ts';
import { STATE_NUMBERS } from '../task-row.ts';
import { getFirstStartedAt } from './aggregate.ts';
import { MinuteAggregates } from './minute-aggregates.ts';
import type { Intervals } from './time-series.ts';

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
    for (const block of open.oldestFirst()) countChanges(this.#rows, block, { ...intervals, changes, now });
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
  { from, stepMs, length, changes, now }: Intervals & { readonly changes: Int32Array; readonly now: number },
): void {
  const add = (time: number, change: number) => {
    const step = Math.min(length - 1, Math.max(0, Math.floor((time - from) / stepMs)));
    changes[step] = (changes[step] as number) + change;
  };
  for (const row of block) {
    const dueAt = readTimestamp(ids, row * WORDS) + ((dueAfterMs[row] as number) || 0);
    const time = at[row] as number;
    if (state[cell[row] as number] === STATE_NUMBERS.waiting) {
      // `time` is later than `dueAt` for a retry.
      if (time <= now) add(Math.max(dueAt, time), 1);
    } else if (time > dueAt && attempts[row] === 0) {
      add(dueAt, 1);
      add(time, -1);
    }
  }
}
