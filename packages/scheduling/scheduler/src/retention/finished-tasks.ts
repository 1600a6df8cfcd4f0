import { isFailureStatus, type RecordResult, type TaskId, type TaskStatus, taskIdTime } from '@reeve/tasks';
import type { TaskView } from '../cluster/task-view.ts';
import { FinishedChildren } from './finished-children.ts';
import { type RetainedTask, RetainedTasks, type RetentionLimits } from './retained-tasks.ts';

/** The retention limits for finished tasks. */
export interface Retention {
  /** The minimum time after finishing, unless a size limit is exceeded. */
  readonly retainFinishedMs: number;
  /** Above this count, the oldest are deleted immediately. */
  readonly retainFinishedMax: number;
  /** Likewise for the total size of specs and statuses. */
  readonly retainFinishedBytes: number;
  /** The retention time of failed tasks. Those kept only for this reason have their own count and size limits. */
  readonly retainFailedMs: number;
}

/** How much later than recorded here a task may have finished, given event delays. */
const LATE_MS_MAX = 5_000;
/** The approximate number of status bytes read per batch. */
const BYTES_PER_TAKE = 16 * 1024 * 1024;

/**
 * Tracks finished tasks for retention. The watch reveals which tasks have finished, but not their outcome. A status is
 * read only when its task is up for deletion, and a failed task then moves to a separate list. So a new primary, which
 * starts with one list, reaches the same result.
 *
 * The children of an unfinished task are always retained, because the parent reads their results when it runs again.
 */
export class FinishedTasks {
  readonly #latest = new RetainedTasks();
  /** Failed tasks that have aged out of `#latest`. */
  readonly #failures = new RetainedTasks();
  /** Overdue tasks with an unfinished parent. They do not count towards the limits. */
  readonly #children = new FinishedChildren();
  readonly #find: (taskId: TaskId) => TaskView | undefined;
  #unmeasured: RetainedTask[] = [];
  #count = 0;
  #deleted = 0;

  constructor(find: (taskId: TaskId) => TaskView | undefined) {
    this.#find = find;
  }

  /** Number of finished tasks. */
  get count(): number {
    return this.#count;
  }

  /** Adds a task that has just finished. */
  add(view: TaskView, now: number): void {
    this.#count += 1;
    const task: RetainedTask = { view, at: now, bytes: undefined, outcome: 'unread' };
    this.#latest.push(task);
    this.#unmeasured.push(task);
  }

  /** Adds a task that finished before this term. Its submission time stands in for the unknown finish time. */
  find(view: TaskView, now: number): void {
    // The submitter's clock may have been ahead.
    this.add(view, Math.min(now, taskIdTime(view.taskId)));
  }

  /** Removes a task that was retried or deleted. */
  remove(view: TaskView): void {
    this.#count -= 1;
    if (view.phase === 'absent') this.#deleted += 1;
    this.#latest.left();
    this.#failures.left();
    this.#children.remove(view);
  }

  /** Subjects the children of a finished or deleted task to normal retention. */
  release({ taskId }: TaskView): void {
    for (const task of this.#children.take(taskId)) this.putBack(task);
  }

  /** Returns a task to its list, such as a candidate that must not be deleted yet. */
  putBack(task: RetainedTask): void {
    (task.outcome === 'failed' ? this.#failures : this.#latest).push(task);
  }

  /** Returns the number of tasks deleted since the last call. */
  takeDeleted(): number {
    const deleted = this.#deleted;
    this.#deleted = 0;
    return deleted;
  }

  /** Takes the tasks whose size has not been measured. Each is returned once. */
  takeUnmeasured(): readonly RetainedTask[] {
    const tasks = this.#unmeasured;
    this.#unmeasured = [];
    return tasks;
  }

  learnBytes(task: RetainedTask, bytes: number): void {
    this.#latest.learnBytes(task, bytes);
  }

  /** Returns the used fraction of the count or size limit, whichever is higher. */
  share(retention: Retention): number {
    return this.#latest.share(latestLimits(retention));
  }

  /** Takes up to `countMax` candidates for deletion. Read their statuses and pass them to `settle`. */
  take(now: number, retention: Retention, countMax: number): readonly RetainedTask[] {
    // A task that was retried and finished again appears twice.
    const taken = new Map<TaskView, RetainedTask>();
    let bytes = 0;
    const takeFrom = (tasks: RetainedTasks, limits: RetentionLimits) => {
      while (taken.size < countMax && bytes < BYTES_PER_TAKE) {
        const task = tasks.takeOverdue(limits, now - LATE_MS_MAX);
        if (task === undefined) return;
        if (!task.view.finished) continue;
        taken.set(task.view, task);
        bytes += task.bytes ?? 0;
      }
    };
    takeFrom(this.#latest, latestLimits(retention));
    takeFrom(this.#failures, { ...latestLimits(retention), timeMs: retention.retainFailedMs });
    return [...taken.values()];
  }

  /** Decides whether to delete a candidate. Otherwise it is put back into the right list. */
  settle(task: RetainedTask, status: RecordResult<TaskStatus>): 'delete' | 'keep' {
    if (status.kind === 'missing') return 'keep';
    // An unreadable status is of no use.
    if (status.kind === 'unreadable') return 'delete';
    const known = { ...task, at: status.ctime };
    const { parent } = status.value;
    if (parent !== undefined && isUnfinished(this.#find(parent))) this.#children.add(known, parent);
    else if (known.at > task.at + LATE_MS_MAX) this.#latest.push({ ...known, outcome: 'unread' });
    else if (task.outcome === 'unread' && isFailureStatus(status.value))
      this.#failures.push({ ...known, outcome: 'failed' });
    else return 'delete';
    return 'keep';
  }
}

function latestLimits({ retainFinishedMs, retainFinishedMax, retainFinishedBytes }: Retention): RetentionLimits {
  return { timeMs: retainFinishedMs, count: retainFinishedMax, bytes: retainFinishedBytes };
}

function isUnfinished(view: TaskView | undefined): boolean {
  return view?.phase === 'waiting' || view?.phase === 'assigned';
}
