import { type CountedState, hasBegun, type TaskId } from '@reeve/tasks';
import type { PendingTask } from '../backlog/pending-task.ts';

/** A task's phase, derived from which of its znodes exist. */
export type Phase =
  /** It has no spec. A cancellation request or other leftover may still exist. */
  'absent' | 'waiting' | 'assigned' | 'finished';

/** One bit for each znode of a task, because every master can hold millions of views. */
const BITS = {
  hasSpec: 1,
  finished: 2,
  retried: 4,
  cancelRequested: 8,
  hasCheckpoint: 16,
  hasJournal: 32,
  hasSignals: 64,
  isForced: 128,
  hasStreams: 256,
  hasLinks: 512,
  hasRequest: 1024,
  keepsCancellation: 2048,
} as const;

/** The name under which a view reports that one of the task's znodes exists. */
export type Flag = keyof typeof BITS;

/** The tasks of one queue in one state. `unread` tasks have changed, and `unreadable` ones are not counted. */
export interface Counter {
  readonly queue: string;
  readonly state: CountedState | 'unread' | 'unreadable';
  tasks: number;
}

/** Which znodes of one task exist. Only the cluster state changes those flags. */
export class TaskView {
  readonly taskId: TaskId;
  #flags = 0;
  /** The worker that it is assigned to. */
  workerId: string | undefined = undefined;
  /** The records that the primary has read. Maintained by the scheduler state. */
  pending: PendingTask | undefined = undefined;
  /** Where it is counted. Maintained by the primary's census. */
  counter: Counter | undefined = undefined;
  /** While it is counted as delayed or sleeping: when that ends, relative to the time in its id. Maintained by the census. */
  countedForMs: number | undefined = undefined;
  /** How often it has finished. Maintained by retention. */
  finishes = 0;

  constructor(taskId: TaskId) {
    this.taskId = taskId;
  }

  get hasSpec(): boolean {
    return (this.#flags & BITS.hasSpec) !== 0;
  }

  get finished(): boolean {
    return (this.#flags & BITS.finished) !== 0;
  }

  get retried(): boolean {
    return (this.#flags & BITS.retried) !== 0;
  }

  get cancelRequested(): boolean {
    return (this.#flags & BITS.cancelRequested) !== 0;
  }

  get hasCheckpoint(): boolean {
    return (this.#flags & BITS.hasCheckpoint) !== 0;
  }

  get hasJournal(): boolean {
    return (this.#flags & BITS.hasJournal) !== 0;
  }

  get hasSignals(): boolean {
    return (this.#flags & BITS.hasSignals) !== 0;
  }

  get hasStreams(): boolean {
    return (this.#flags & BITS.hasStreams) !== 0;
  }

  get hasLinks(): boolean {
    return (this.#flags & BITS.hasLinks) !== 0;
  }

  get hasRequest(): boolean {
    return (this.#flags & BITS.hasRequest) !== 0;
  }

  /** Whether the primary has read `force` in its cancellation request. */
  get isForced(): boolean {
    return (this.#flags & BITS.isForced) !== 0;
  }

  /** Whether the primary has found that its cancellation request has to outlast its run. */
  get keepsCancellation(): boolean {
    return (this.#flags & BITS.keepsCancellation) !== 0;
  }

  setFlag(flag: Flag, now: 'there' | 'gone'): void {
    this.#flags = now === 'there' ? this.#flags | BITS[flag] : this.#flags & ~BITS[flag];
    if (!this.cancelRequested) this.#flags &= ~(BITS.isForced | BITS.keepsCancellation);
  }

  get phase(): Phase {
    if (this.finished) return 'finished';
    if (this.workerId !== undefined) return 'assigned';
    return this.hasSpec ? 'waiting' : 'absent';
  }

  /** Whether the spec is its only znode, and it has never finished. */
  get hasOnlySpec(): boolean {
    return this.#flags === BITS.hasSpec && this.workerId === undefined && this.finishes === 0;
  }

  get isEmpty(): boolean {
    return this.#flags === 0 && this.workerId === undefined;
  }
}

/** Whether a task has begun, and is a durable handler or a workflow. A worker has to run it even if it is cancelled. */
export function needsCleanUp({ retried, hasJournal, isForced, pending }: TaskView): boolean {
  if (isForced || !hasBegun({ wasAttempted: retried, hasJournal })) return false;
  return hasJournal || pending?.requirements?.isWorkflow === true;
}

/** Whether a cancellation request keeps a waiting task from being assigned. */
export function isCancelled(view: TaskView): boolean {
  return view.cancelRequested && !needsCleanUp(view);
}

/** Whether a cancellation request ends a task's wait, so that the task can begin its clean-up. */
export function awaitsCancellation({ cancelRequested, pending }: TaskView): boolean {
  return cancelRequested && pending?.isCleaningUp !== true;
}

/** Whether a deleted task has left its family record, request, journal, signals or streams. */
export function hasOrphanedJournal(view: TaskView): boolean {
  if (view.hasSpec || view.finished) return false;
  return view.hasJournal || view.hasSignals || view.hasStreams || view.hasLinks || view.hasRequest;
}

export function isUnfinished(view: TaskView | undefined): boolean {
  const phase = view?.phase;
  return phase === 'waiting' || phase === 'assigned';
}
