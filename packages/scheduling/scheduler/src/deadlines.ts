import { TimerHeap } from '@reeve/base';
import { type DeadlineTimes, hasDeadline, type TaskSpec, toDeadlineTimes } from '@reeve/tasks';
import type { PendingTask } from './backlog/pending-task.ts';
import type { TaskView } from './cluster/task-view.ts';

/** The start deadlines and overall deadlines of the unfinished tasks that have any. */
export class Deadlines {
  readonly #times = new Map<PendingTask, DeadlineTimes>();
  readonly #timers = new TimerHeap<PendingTask>((task) => this.#times.has(task));

  /** When the next deadline passes. */
  get dueAt(): number | undefined {
    return this.#timers.dueAt;
  }

  learn(task: PendingTask, spec: TaskSpec): void {
    if (!hasDeadline(spec)) return;
    const times = toDeadlineTimes(spec);
    const known = this.#times.get(task);
    if (known?.startBy === times.startBy && known.finishBy === times.finishBy) return;
    this.#times.set(task, times);
    for (const time of [times.startBy, times.finishBy]) if (Number.isFinite(time)) this.#timers.push(task, time);
  }

  has(task: PendingTask): boolean {
    return this.#times.size > 0 && this.#times.has(task);
  }

  forget(task: PendingTask): void {
    if (this.#times.size > 0) this.#times.delete(task);
  }

  /** Takes a task of which a deadline has passed since the last call. It may have met that deadline. */
  takeDue(now: number): PendingTask | undefined {
    return this.#timers.takeDue(now);
  }

  /**
   * Returns the repair for a missed deadline. A task expires only while no assignment exists or is being written, so it
   * never both starts and expires. A cancellation request takes precedence.
   */
  findMissed(view: TaskView, now: number): 'expire' | 'cancel_overdue' | undefined {
    const task = this.#times.size === 0 ? undefined : view.pending;
    const times = task && this.#times.get(task);
    if (task === undefined || times === undefined || view.cancelRequested || view.finished) return undefined;
    const isUnstarted =
      view.phase === 'waiting' && task.stage !== 'reserved' && !task.retryUnread && task.attempts === 0;
    if (isUnstarted && times.startBy <= Math.min(now, times.finishBy)) return 'expire';
    return times.finishBy <= now ? 'cancel_overdue' : undefined;
  }
}
