import type { Outcome, TaskId } from '@reeve/tasks';
import type { StoredSchedule } from './schedule-queue.ts';

/** A retained task of a past tick. */
export interface PastTask {
  readonly taskId: TaskId;
  readonly state: 'unfinished' | Outcome;
  readonly isBackfill: boolean;
}

/** Which finished ticks a backfill submits again: those that did not succeed, or all. */
export type Rerun = 'failed' | 'all';

/**
 * Returns the task because of which a backfill skips a tick, if there is one. `tasks` is oldest first.
 *
 * By default a backfill fills only gaps and failed scheduled runs, once, so that the request is safe to repeat.
 */
export function findCoveringTask(tasks: readonly PastTask[], rerun: Rerun | undefined): PastTask | undefined {
  const unfinished = tasks.find(({ state }) => state === 'unfinished');
  const latest = tasks.at(-1);
  if (unfinished !== undefined || latest === undefined || rerun === 'all') return unfinished;
  return latest.state === 'succeeded' || (latest.isBackfill && rerun === undefined) ? latest : undefined;
}

/** Whether the schedule may have submitted a tick whose task is not retained. */
export function mayHaveSubmitted({ ctime = 0, ticks }: Pick<StoredSchedule, 'ctime' | 'ticks'>, at: number): boolean {
  if (ticks === undefined || at < ctime) return false;
  const { recent, counts } = ticks.record;
  const submitted = recent.filter(({ taskId }) => taskId !== undefined);
  // The record lists only the latest outcomes.
  if (at >= (recent.at(-1)?.at ?? 0)) return submitted.some((tick) => tick.at === at);
  return counts.submitted > submitted.length;
}
