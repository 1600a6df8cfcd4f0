import type { IndexRows } from './columns/index-rows.ts';
import type { IndexFilter } from './search/index-filter.ts';
import { selectRows } from './search/row-filter.ts';
import { type IndexedState, type IndexedTask, STATE_NUMBERS, STATES } from './task-row.ts';

/** A task on a timeline. */
export interface TimelineTask extends IndexedTask {
  /** When its current run became due. */
  readonly dueAt: number;
}

/** The tasks to show on a timeline, and the time that all matching tasks cover. */
export interface TaskTimeline {
  readonly tasks: readonly TimelineTask[];
  /** The earliest due time. Absent if no task matches. */
  readonly dueAt?: number;
  /** The latest finish. Absent if no task has finished. */
  readonly finishedAt?: number;
}

/** Lower ranks come first, so that one failure among thousands of tasks is on the first page. */
const RANKS: Readonly<Record<IndexedState, number>> = {
  failed: 0,
  lost: 0,
  expired: 0,
  running: 1,
  waiting: 2,
  succeeded: 3,
  cancelled: 3,
};
/** Greater than any timestamp, so that a rank and a time form one sort key. */
const RANK_WEIGHT = 2 ** 48;
const RANK_KEYS = Float64Array.from(STATES, (state) => (state === 'gone' ? 0 : RANKS[state] * RANK_WEIGHT));

interface Candidate {
  readonly row: number;
  readonly key: number;
}

/**
 * Selects up to `limit` matching tasks: failed ones, then unfinished ones, then the rest, each by due time. The ids of
 * sibling tasks are hashes, so the order of the index says nothing about when they were submitted.
 */
export function selectTimeline(rows: IndexRows, filter: IndexFilter, limit: number): TaskTimeline {
  const { at, dueAfterMs } = rows.columns;
  const dueAtOf = (row: number) => rows.timeOf(row) + Math.round((dueAfterMs[row] as number) || 0);
  const best = (all: Candidate[]) => all.sort((a, b) => a.key - b.key).slice(0, limit);
  let candidates: Candidate[] = [];
  let worst = Number.POSITIVE_INFINITY;
  let dueAt = Number.POSITIVE_INFINITY;
  let finishedAt = 0;
  for (const block of selectRows(rows, filter).oldestFirst()) {
    for (let index = 0; index < block.length; index += 1) {
      const row = block[index] as number;
      const state = rows.stateAt(row);
      const time = dueAtOf(row);
      dueAt = Math.min(dueAt, time);
      if (state > STATE_NUMBERS.running) finishedAt = Math.max(finishedAt, at[row] as number);
      const key = (RANK_KEYS[state] as number) + time;
      if (key < worst) candidates.push({ row, key });
    }
    if (candidates.length <= limit) continue;
    candidates = best(candidates);
    worst = (candidates.at(-1) as Candidate).key;
  }
  return {
    tasks: best(candidates).map(({ row }) => ({ ...rows.taskAt(row), dueAt: dueAtOf(row) })),
    ...(Number.isFinite(dueAt) && { dueAt }),
    ...(finishedAt > 0 && { finishedAt }),
  };
}
