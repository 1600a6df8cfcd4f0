import type { WatchedEvent } from '@reeve/client';
import type { Layout, PathKind, Progress, ProgressRecord, TaskId, TaskStatus } from '@reeve/tasks';

/** A change of a task's state. `at` is when the SDK received it, in epoch milliseconds. */
export type TaskChange =
  /** The task was submitted, requeued after a failed attempt or a lost worker, or retried manually. */
  | { readonly kind: 'waiting'; readonly taskId: TaskId; readonly at: number; readonly reason: ReasonToWait }
  | { readonly kind: 'assigned'; readonly taskId: TaskId; readonly at: number; readonly workerId: string }
  | { readonly kind: 'cancel_requested'; readonly taskId: TaskId; readonly at: number }
  | { readonly kind: 'finished'; readonly taskId: TaskId; readonly at: number; readonly status: TaskStatus }
  /** The handler reported progress. Only with the `progress` option. */
  | ({ readonly kind: 'progress'; readonly taskId: TaskId } & Progress)
  /**
   * The watch is active, and misses no change from here on. Comes first, and again after each reconnect. Changes before
   * it may have been missed, so reread any state that you depend on.
   */
  | { readonly kind: 'armed'; readonly at: number };

/** A handler has published a state. `watch` reports it with the `published` option. */
export interface PublishedChange {
  readonly kind: 'published';
  readonly taskId: TaskId;
  readonly at: number;
  readonly published: unknown;
}

/** Why a task became waiting: it is new, was requeued from its worker, or was retried after finishing. */
export type ReasonToWait = 'submitted' | 'released' | 'redriven';

/** A change from a watch event. The status of a finished task still has to be read. */
export type RawChange =
  | Exclude<TaskChange, { readonly kind: 'finished' | 'progress' | 'armed' }>
  | { readonly kind: 'finished'; readonly taskId: TaskId; readonly at: number };

/** A batch of tasks was assigned to a worker. The task ids still have to be read. */
export interface BatchGiven {
  readonly kind: 'batch_given';
  readonly path: string;
  readonly workerId: string;
  readonly at: number;
}

/**
 * The number of tasks remembered until their assignment is deleted, which follows immediately. Batched tasks have no
 * such event.
 */
const REPORTED_MAX = 10_000;

/** Converts the events of a recursive watch on the root into task changes. */
export class ChangeReader {
  readonly #layout: Layout;
  /** Tasks whose transition is already reported, so the deletion of their assignment is not. Oldest first. */
  readonly #reported = new Map<TaskId, 'finished' | 'waiting'>();

  constructor(layout: Layout) {
    this.#layout = layout;
  }

  /** Returns the batch that an event creates, if any. */
  batchGiven({ type, path }: WatchedEvent, at: number): BatchGiven | undefined {
    const workerId = type === 'created' ? this.#layout.ownerOfBatch(path) : undefined;
    return workerId === undefined ? undefined : { kind: 'batch_given', path, workerId, at };
  }

  /** Returns the task change of an event, if any. */
  read(event: WatchedEvent, at: number): RawChange | undefined {
    const place = this.#layout.locate(event.path);
    if (place === undefined) return undefined;
    if (event.type === 'created') return this.#created(place, at);
    if (event.type === 'deleted') return this.#deleted(place, at);
    return undefined;
  }

  #created(place: PathKind, at: number): RawChange | undefined {
    switch (place.kind) {
      case 'task':
        return { kind: 'waiting', taskId: place.taskId, at, reason: 'submitted' };
      case 'assignment':
        // An assignment split from a batch while the task was finishing is deleted again immediately.
        if (this.#reported.get(place.taskId) === 'finished') return undefined;
        this.#reported.delete(place.taskId);
        return { kind: 'assigned', taskId: place.taskId, at, workerId: place.workerId };
      case 'cancel':
        return { kind: 'cancel_requested', taskId: place.taskId, at };
      case 'status':
        this.#remember(place.taskId, 'finished');
        return { kind: 'finished', taskId: place.taskId, at };
      case 'retry':
        // For a batched task, this is the only event that signals the requeue.
        this.#remember(place.taskId, 'waiting');
        return { kind: 'waiting', taskId: place.taskId, at, reason: 'released' };
      default:
        return undefined;
    }
  }

  #deleted(place: PathKind, at: number): RawChange | undefined {
    if (place.kind !== 'assignment' && place.kind !== 'status') return undefined;
    const wasReported = this.#reported.delete(place.taskId);
    if (place.kind === 'status') return { kind: 'waiting', taskId: place.taskId, at, reason: 'redriven' };
    if (wasReported) return undefined;
    return { kind: 'waiting', taskId: place.taskId, at, reason: 'released' };
  }

  #remember(taskId: TaskId, what: 'finished' | 'waiting'): void {
    this.#reported.set(taskId, what);
    if (this.#reported.size <= REPORTED_MAX) return;
    const [oldest] = this.#reported.keys();
    if (oldest !== undefined) this.#reported.delete(oldest);
  }
}

/** A worker has published new progress, which still has to be read. */
export interface ProgressTold {
  readonly kind: 'progress_told';
  readonly workerId: string;
}

/** Extracts new progress updates from the workers' progress records. */
export class ProgressReader {
  readonly #layout: Layout;
  readonly #taskIds: ReadonlySet<TaskId> | undefined;
  /** The timestamp of the latest known update, by worker. */
  readonly #known = new Map<string, number>();

  /** @param taskIds the tasks to report; all by default */
  constructor(layout: Layout, taskIds: ReadonlySet<TaskId> | undefined) {
    this.#layout = layout;
    this.#taskIds = taskIds;
  }

  toldBy({ type, path }: WatchedEvent): ProgressTold | undefined {
    const place = this.#layout.locate(path);
    if (place?.kind !== 'progress') return undefined;
    if (type === 'deleted') this.#known.delete(place.workerId);
    return type === 'created' || type === 'data_changed'
      ? { kind: 'progress_told', workerId: place.workerId }
      : undefined;
  }

  /** Returns a worker's updates since the last read. */
  changesIn({ tasks }: ProgressRecord, workerId: string): readonly TaskChange[] {
    const since = this.#known.get(workerId) ?? Number.NEGATIVE_INFINITY;
    const fresh = Object.entries(tasks).filter(([, { at }]) => at > since);
    this.#known.set(workerId, Math.max(since, ...fresh.map(([, { at }]) => at)));
    const wanted = fresh.filter(([taskId]) => this.#taskIds?.has(taskId as TaskId) !== false);
    return wanted.map(([taskId, progress]) => ({ kind: 'progress', taskId: taskId as TaskId, ...progress }));
  }
}
