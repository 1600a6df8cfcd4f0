import type { WatchedEvent } from '@reeve/client';
import type { Layout, PathKind, Progress, TaskId, TaskStatus } from '@reeve/tasks';

/** One change of a task's state. `at` is when the SDK learnt of it, milliseconds since the epoch. */
export type TaskChange =
  /** It waits: submitted just now, or again after a failed attempt, the loss of its worker, or a redrive. */
  | { readonly kind: 'waiting'; readonly taskId: TaskId; readonly at: number; readonly reason: ReasonToWait }
  | { readonly kind: 'assigned'; readonly taskId: TaskId; readonly at: number; readonly workerId: string }
  | { readonly kind: 'cancel_requested'; readonly taskId: TaskId; readonly at: number }
  | { readonly kind: 'finished'; readonly taskId: TaskId; readonly at: number; readonly status: TaskStatus }
  /** How far its handler says it is; only where `progress` was asked for. */
  | ({ readonly kind: 'progress'; readonly taskId: TaskId } & Progress)
  /**
   * The watch is armed: from here on no change is missed. Comes first, and again wherever connection or session was
   * lost and is back: changes may be missing before it, so look at what matters.
   */
  | { readonly kind: 'armed'; readonly at: number };

/** Why a task waits: new, taken back from its worker, or to be run again although it was finished. */
export type ReasonToWait = 'submitted' | 'released' | 'redriven';

/** A change as the watch tells it: the outcome of a finished task is still to be read. */
export type RawChange =
  | Exclude<TaskChange, { readonly kind: 'finished' | 'progress' | 'armed' }>
  | { readonly kind: 'finished'; readonly taskId: TaskId; readonly at: number };

/** A worker was given many tasks at once: which ones is still to be read. */
export interface BatchGiven {
  readonly kind: 'batch_given';
  readonly path: string;
  readonly workerId: string;
  readonly at: number;
}

/** How many tasks are remembered until the end of their assignment is announced, right after. Of one in a batch it never is. */
const TOLD_MAX = 10_000;

/** Makes changes of tasks from the events of one recursive watch of the root. */
export class ChangeReader {
  readonly #layout: Layout;
  /** What was told of tasks while they were assigned: the end of that assignment is no news. In order of time. */
  readonly #told = new Map<TaskId, 'finished' | 'waiting'>();

  constructor(layout: Layout) {
    this.#layout = layout;
  }

  /** The batch whose coming an event tells of. */
  batchGiven({ type, path }: WatchedEvent, at: number): BatchGiven | undefined {
    const workerId = type === 'created' ? this.#layout.ownerOfBatch(path) : undefined;
    return workerId === undefined ? undefined : { kind: 'batch_given', path, workerId, at };
  }

  /** The change that an event means; undefined when it means none. */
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
        // One that was made of a batch while the task ended goes again at once.
        if (this.#told.get(place.taskId) === 'finished') return undefined;
        this.#told.delete(place.taskId);
        return { kind: 'assigned', taskId: place.taskId, at, workerId: place.workerId };
      case 'cancel':
        return { kind: 'cancel_requested', taskId: place.taskId, at };
      case 'status':
        this.#remember(place.taskId, 'finished');
        return { kind: 'finished', taskId: place.taskId, at };
      case 'retry':
        // Nothing else tells it of a task that was in a batch.
        this.#remember(place.taskId, 'waiting');
        return { kind: 'waiting', taskId: place.taskId, at, reason: 'released' };
      default:
        return undefined;
    }
  }

  #deleted(place: PathKind, at: number): RawChange | undefined {
    if (place.kind !== 'assignment' && place.kind !== 'status') return undefined;
    const wasTold = this.#told.delete(place.taskId);
    if (place.kind === 'status') return { kind: 'waiting', taskId: place.taskId, at, reason: 'redriven' };
    if (wasTold) return undefined;
    return { kind: 'waiting', taskId: place.taskId, at, reason: 'released' };
  }

  #remember(taskId: TaskId, what: 'finished' | 'waiting'): void {
    this.#told.set(taskId, what);
    if (this.#told.size <= TOLD_MAX) return;
    const [oldest] = this.#told.keys();
    if (oldest !== undefined) this.#told.delete(oldest);
  }
}
