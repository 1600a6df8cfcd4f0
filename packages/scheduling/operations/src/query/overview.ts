import type { PrimarySummary } from '@reeve/sdk-core/waiting/membership-reader';
import type { EventSubscription, FailingHandler, OpenBreaker, Outcome } from '@reeve/tasks';

/** The number of tasks in each state. */
export type TaskCounts = Readonly<Record<'waiting' | 'running' | Outcome, number>>;

/** The number of waiting and running tasks in a queue. */
export interface QueueSummary {
  readonly queue: string;
  readonly waiting: number;
  readonly running: number;
}

/** Orders queues by backlog, largest first. */
export function byBacklog(a: QueueSummary, b: QueueSummary): number {
  return b.waiting - a.waiting || b.running - a.running || (a.queue < b.queue ? -1 : 1);
}

/** A reason why tasks are waiting. */
export interface ReasonSummary {
  readonly code: string;
  readonly message: string;
  /** The number of affected tasks. Extrapolated from a sample above about 10,000 unfinished tasks. */
  readonly tasks: number;
}

/** A disconnected worker and the number of tasks still assigned to it. */
export interface LostWorker {
  readonly workerId: string;
  readonly tasks: number;
}

/** The primary and standby masters of a namespace. */
export interface NamespaceLead {
  readonly name: string;
  /** Absent while the namespace has no primary. */
  readonly primary?: string;
  /** The standbys, next in line first. */
  readonly backups: readonly string[];
}

/** The status of a cluster. */
export interface Overview {
  /** Absent while there is no primary. */
  readonly primary?: PrimarySummary;
  readonly masters: number;
  readonly workers: number;
  /** The total slots of all workers. */
  readonly slots: number;
  /** The slots in use. A call of a batch handler takes one. */
  readonly busySlots: number;
  /** The tasks that the coordinators hold. */
  readonly tasks: TaskCounts;
  /** `estimated`: no primary provided counts in time, so the outcomes and queues are extrapolated from a sample. */
  readonly counts: 'exact' | 'estimated';
  /** The queues with unfinished tasks, largest backlog first. */
  readonly queues: readonly QueueSummary[];
  /** When the longest-waiting sampled task became due, in epoch milliseconds. Absent if no waiting task is due. */
  readonly oldestWaitingSince?: number;
  /** Why tasks are waiting, most frequent first. At most 100 reasons. */
  readonly reasons: readonly ReasonSummary[];
  /** Set if `oldestWaitingSince` and the numbers in `reasons` come from a sample. */
  readonly areReasonsSampled?: true;
  /** The masters of each namespace. Present only in the default namespace, and only if others exist. */
  readonly namespaces?: readonly NamespaceLead[];
  /** Disconnected workers whose tasks the primary has yet to reassign. Absent if there are none. */
  readonly lostWorkers?: readonly LostWorker[];
  /** The handlers that exceed their maximum failure rate, worst first. Absent if there are none. */
  readonly failingHandlers?: readonly FailingHandler[];
  /** The handlers and keys whose circuit breaker is open. Absent if there are none. */
  readonly openBreakers?: readonly (OpenBreaker & { readonly message: string })[];
  /** The subscriptions that no worker has offered for a day. Absent if there are none. */
  readonly abandonedSubscriptions?: readonly EventSubscription[];
}
