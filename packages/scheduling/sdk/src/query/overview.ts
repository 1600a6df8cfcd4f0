import type { Outcome } from '@reeve/tasks';
import type { PrimarySummary } from './membership-reader.ts';

/** How many tasks there are in each state. */
export type TaskCounts = Readonly<Record<'waiting' | 'running' | Outcome, number>>;

/** What waits and runs in one queue. */
export interface QueueSummary {
  readonly queue: string;
  readonly waiting: number;
  readonly running: number;
}

/** One reason why tasks wait. */
export interface ReasonSummary {
  readonly code: string;
  readonly message: string;
  /** How many waiting tasks have it; extrapolated where counts are `estimated`. */
  readonly tasks: number;
}

/** A worker that is gone, and how many tasks it had. */
export interface LostWorker {
  readonly workerId: string;
  readonly tasks: number;
}

/** Who leads a namespace, and who stands by. */
export interface NamespaceLead {
  readonly name: string;
  /** Missing while none does. */
  readonly primary?: string;
  /** The next one first. */
  readonly backups: readonly string[];
}

/** Reeve at a glance. */
export interface Overview {
  /** The master that decides; missing while nobody does. */
  readonly primary?: PrimarySummary;
  readonly masters: number;
  readonly workers: number;
  /** The slots of all workers together. */
  readonly slots: number;
  /** Waiting and running are counted; how the others ended is `estimated` where there are too many to look at each. */
  readonly tasks: TaskCounts;
  /**
   * `estimated`: outcomes, or where very many tasks wait queues and reasons too, are extrapolated from some of the buckets,
   * over which ids spread evenly.
   */
  readonly counts: 'exact' | 'estimated';
  /** The queues with tasks that wait or run, the fullest first. */
  readonly queues: readonly QueueSummary[];
  /** When the oldest waiting task was submitted, as far as was looked; milliseconds since the epoch. */
  readonly oldestWaitingSince?: number;
  /** Why tasks wait, the most frequent reason first; at most 100 reasons. */
  readonly reasons: readonly ReasonSummary[];
  /** Who leads what, where there are more namespaces than the default one; told there only. */
  readonly namespaces?: readonly NamespaceLead[];
  /** Workers that are gone and still have tasks, where there are any: a master moves these to others. */
  readonly lostWorkers?: readonly LostWorker[];
}
