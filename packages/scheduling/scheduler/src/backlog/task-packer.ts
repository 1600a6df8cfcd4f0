import type { ClusterState } from '../cluster/cluster-state.ts';
import type { TaskView } from '../cluster/task-view.ts';
import type { TaskCensus } from '../statistics/task-census.ts';
import { type PackedTask, PendingTask } from './pending-task.ts';
import type { TaskBacklog } from './task-backlog.ts';

/** Unpacking begins this long before a task is due, so that many tasks with the same due time are spread over plans. */
const UNPACK_AHEAD_MS = 5_000;
/** Tasks that are due within this time are objects. It exceeds `UNPACK_AHEAD_MS`, so that a page is not scanned for each task. */
const PACKED_AFTER_MS = 2 * UNPACK_AHEAD_MS;

interface TaskPackerOptions {
  readonly cluster: ClusterState;
  readonly backlog: TaskBacklog;
  readonly census: TaskCensus;
  /** Whether another part of the state refers to the view or its pending task, which must then stay objects. */
  readonly isReferenced: (view: TaskView, task: PendingTask) => boolean;
}

/**
 * Decides which delayed tasks are packed (ADR 91). A packed task stays in every count. Looking it up creates a new view and
 * a new pending task, equal to the old ones.
 */
export class TaskPacker {
  readonly #options: TaskPackerOptions;

  constructor(options: TaskPackerOptions) {
    this.#options = options;
  }

  /** When `unpack` has to be called next. */
  get dueAt(): number {
    return this.#options.cluster.packedDueAt - UNPACK_AHEAD_MS;
  }

  /** Unpacks all tasks that are due and some that will be soon. */
  unpack(now: number): void {
    const { cluster } = this.#options;
    cluster.unpackDue(now);
    if (this.dueAt <= now) cluster.unpackEarliest(now + PACKED_AFTER_MS);
  }

  /** Packs the tasks that were delayed or unpacked since the last call. The caller must hold no view. */
  pack(now: number): void {
    for (const task of this.#options.backlog.takeNewlyDelayed())
      if (task.notBefore > now + PACKED_AFTER_MS) this.#packTask(task);
  }

  /** Gives the new view of an unpacked task its pending task, its counter and their timers. */
  restore(view: TaskView, packed: PackedTask): void {
    view.pending = PendingTask.unpack(packed);
    this.#options.backlog.restoreDelayed(view.pending);
    this.#options.census.restoreDelayed(view, packed.requirements.queue, packed.notBefore);
  }

  #packTask(task: PendingTask): void {
    const { cluster, census, isReferenced } = this.#options;
    const packed = task.pack();
    const view = packed && cluster.task(task.taskId);
    if (packed === undefined || view?.pending !== task || isReferenced(view, task)) return;
    if (!census.canRestore(view, packed.requirements.queue, packed.notBefore) || !cluster.pack(view, packed)) return;
    // Makes the entries of both in the timer heaps stale.
    task.stage = 'away';
    view.countedForMs = undefined;
  }
}
