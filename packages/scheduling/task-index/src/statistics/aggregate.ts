import type { TaskSpec, TaskStatus } from '@reeve/tasks';
import { createHistogram, type Histogram, mergeHistogram } from './histogram.ts';

/** The tasks that are counted together. A command has no `handler`. */
export interface AggregateKey {
  readonly queue: string;
  readonly handler?: string | undefined;
}

/** The events of an interval. Totals are plain JSON, and adding them gives the totals of a longer interval. */
export interface Totals {
  submitted: number;
  /** Runs that became due. */
  due: number;
  /** Runs that left the backlog: their first attempt started, or they finished without one. */
  dequeued: number;
  succeeded: number;
  /** Runs that finished as `failed`, `lost` or `expired`. */
  failed: number;
  cancelled: number;
  /** From due to the start of the first attempt, counted at that start. */
  readonly wait: Histogram;
  /** The duration of the last attempt, counted at its end. */
  readonly run: Histogram;
}

/** The events of one queue and handler in the interval that starts at `at`, in milliseconds since the epoch. */
export interface Aggregate extends AggregateKey, Totals {
  readonly at: number;
}

/** The timestamps of a finished run, in milliseconds since the epoch. */
export interface FinishedRun {
  readonly outcome: TaskStatus['outcome'];
  readonly dueAt: number;
  readonly attempts: number;
  /** The start of the first attempt. Absent if none started, or if the time is unknown. */
  readonly firstStartedAt: number | undefined;
  /** The start of the last attempt. */
  readonly startedAt: number | undefined;
  readonly finishedAt: number;
}

export function createTotals(): Totals {
  const [wait, run] = [createHistogram(), createHistogram()];
  return { submitted: 0, due: 0, dequeued: 0, succeeded: 0, failed: 0, cancelled: 0, wait, run };
}

/** Adds `source` to `target`. */
export function mergeTotals(target: Totals, source: Readonly<Totals>): void {
  target.submitted += source.submitted;
  target.due += source.due;
  target.dequeued += source.dequeued;
  target.succeeded += source.succeeded;
  target.failed += source.failed;
  target.cancelled += source.cancelled;
  mergeHistogram(target.wait, source.wait);
  mergeHistogram(target.run, source.run);
}

/** Returns when a run became due. @param retriedAt when the task was retried by hand, if it was */
export function getDueAt(
  { submittedAt, notBefore }: Pick<TaskSpec, 'submittedAt' | 'notBefore'>,
  retriedAt = 0,
): number {
  return Math.max(submittedAt, notBefore, retriedAt);
}

/** Returns the start of the first attempt. A status omits it after many retries, and if the task was both suspended and retried. */
export function getFirstStartedAt({ attempts, resumptions = 0, history, startedAt }: TaskStatus): number | undefined {
  return (
    history?.find(({ attempt }) => attempt === 1)?.startedAt ?? (attempts - resumptions === 1 ? startedAt : undefined)
  );
}
