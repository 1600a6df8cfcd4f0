import { unreachable } from '@reeve/base';
import type { TaskId } from '@reeve/tasks';
import type { ClusterState } from './cluster/cluster-state.ts';
import { hasOrphanedJournal, isCancelled, type TaskView } from './cluster/task-view.ts';
import type { Repair } from './repair.ts';

/** Returns the repair for a deadline that a task has missed. */
type FindMissed = (view: TaskView) => 'expire' | 'cancel_overdue' | undefined;

/** Finds the tasks that need a repair, and defers each while another operation of the primary has locked the task. */
export class PendingRepairs {
  readonly #cluster: ClusterState;
  readonly #findMissed: FindMissed;
  /** Views that may need a repair. Checked by `take`. */
  readonly #dirty = new Set<TaskView>();
  /** Views that still needed a repair after one was attempted. `sweep` checks them again. */
  readonly #recheck = new Set<TaskView>();
  /** How many operations of the primary have locked each task. */
  readonly #locks = new Map<TaskId, number>();
  /** Views that may need a repair once they are unlocked. */
  readonly #blocked = new Set<TaskView>();
  /** Assigned tasks whose cancellation request was relayed to the worker. */
  readonly #relayed = new Set<TaskView>();

  constructor(cluster: ClusterState, findMissed: FindMissed) {
    this.#cluster = cluster;
    this.#findMissed = findMissed;
  }

  isLocked(taskId: TaskId): boolean {
    return this.#locks.has(taskId);
  }

  lock(taskIds: readonly TaskId[]): void {
    for (const taskId of taskIds) this.#locks.set(taskId, (this.#locks.get(taskId) ?? 0) + 1);
  }

  unlock(taskIds: readonly TaskId[]): void {
    for (const taskId of taskIds) {
      const locks = (this.#locks.get(taskId) ?? 1) - 1;
      if (locks > 0) this.#locks.set(taskId, locks);
      else this.#locks.delete(taskId);
    }
    for (const view of this.#blocked) this.#dirty.add(view);
    this.#blocked.clear();
  }

  /** Takes repairs, and locks their tasks. */
  take(countMax: number): readonly Repair[] {
    if (this.#dirty.size === 0) return [];
    const repairs: Repair[] = [];
    for (const view of this.#dirty) {
      if (repairs.length >= countMax) break;
      this.#dirty.delete(view);
      const repair = this.#findRepair(view);
      if (repair === undefined) continue;
      if (this.#locks.has(view.taskId)) this.#blocked.add(view);
      else repairs.push(repair);
    }
    this.lock(repairs.map(({ view }) => view.taskId));
    return repairs;
  }

  /** Records an attempted repair. The caller unlocks its task. */
  done({ kind, view }: Repair): void {
    // A task that is still in a batch has no assignment that could carry the cancellation.
    const isRelayed =
      kind === 'relay_cancel' && view.phase === 'assigned' && this.#cluster.batches.of([view.taskId]).length === 0;
    if (isRelayed) this.#relayed.add(view);
    else if (this.#mayNeedRepair(view)) this.#recheck.add(view);
  }

  sweep(): void {
    for (const worker of this.#cluster.workers.values()) {
      for (const taskId of worker.tasks) this.#markIfRepairable(this.#cluster.task(taskId));
    }
    for (const view of this.#recheck) this.#markIfRepairable(view);
    this.#recheck.clear();
  }

  /** Marks a task that may need a repair. Runs on every change of every task, so it must be cheap. */
  mark(view: TaskView | undefined): void {
    if (view === undefined) return;
    if (this.#relayed.size > 0 && view.phase !== 'assigned') this.#relayed.delete(view);
    if (this.#mayNeedRepair(view)) this.#dirty.add(view);
  }

  #markIfRepairable(view: TaskView | undefined): void {
    if (view !== undefined && this.#findRepair(view) !== undefined) this.#dirty.add(view);
  }

  /**
   * A cheap over-approximation. An assignment that outlives its task only within one write's events is left to `sweep`.
   */
  #mayNeedRepair(view: TaskView): boolean {
    if (view.cancelRequested || this.#findMissed(view)) return true;
    if (hasOrphanedJournal(view)) return true;
    if (view.finished) return view.retried || view.hasCheckpoint;
    if (view.workerId === undefined) return (view.retried || view.hasCheckpoint) && !view.hasSpec;
    return this.#cluster.workers.get(view.workerId)?.alive !== true;
  }

  #findRepair(view: TaskView): Repair | undefined {
    const { phase, workerId } = view;
    const missed = this.#findMissed(view);
    if (missed !== undefined) return { kind: missed, view };
    switch (phase) {
      case 'waiting':
        return isCancelled(view) && view.pending?.stage !== 'reserved' ? { kind: 'end_waiting', view } : undefined;
      case 'assigned':
        return workerId === undefined ? undefined : this.#findAssignedRepair(view, workerId);
      case 'finished':
      case 'absent':
        return (view.cancelRequested && !(view.finished && view.keepsCancellation)) ||
          view.retried ||
          view.hasCheckpoint ||
          workerId !== undefined ||
          hasOrphanedJournal(view)
          ? { kind: 'tidy', view }
          : undefined;
      default:
        return unreachable(phase);
    }
  }

  #findAssignedRepair(view: TaskView, workerId: string): Repair | undefined {
    const worker = this.#cluster.workers.get(workerId);
    if (worker?.alive !== true) return { kind: 'move', view, workerId, place: worker?.place };
    return view.cancelRequested && !this.#relayed.has(view) ? { kind: 'relay_cancel', view, workerId } : undefined;
  }
}
