import { findNeed, isFailureStatus, type RecordResult, type TaskId, type TaskStatus, taskIdTime } from '@reeve/tasks';
import type { TaskView } from '../cluster/task-view.ts';
import { FinishedChildren } from './finished-children.ts';
import { isCurrent, type RetainedTask, RetainedTasks, type RetentionLimits } from './retained-tasks.ts';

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
  /** The memory for failed families that each exceed those limits. Without it, they are deleted. */
  readonly retainFamilyBytes?: number;
}

/** The memory of a finished task without a payload or a result. */
export const FINISHED_TASK_BYTES = 700;

/** A finished task whose descendant is a candidate for deletion. */
export interface FinishedParent {
  /** Whether it is a durable task or a workflow, whose retry reuses its children. */
  readonly isResumable: boolean;
  readonly status: RecordResult<TaskStatus>;
}

/** A family counts towards the limits only after this time, so that callers can read the result of one that exceeds them. */
const FAMILY_GRACE: RetentionLimits = { timeMs: 10_000, count: Infinity, bytes: Infinity };

/** How much later than recorded here a task may have finished, given event delays. */
const LATE_MS_MAX = 5_000;
/** Limits the bytes of a batch: this many for each candidate that it may hold. */
const BYTES_PER_CANDIDATE = 32 * 1024;

/**
 * Tracks finished tasks for retention. The watch reveals which tasks have finished, but not their outcome. A status is
 * read only when its task is up for deletion, and a failed task then moves to a separate list. So a new primary, which
 * starts with one list, reaches the same result.
 *
 * A parent reads the results of its children when it runs again. So those of an unfinished task are always retained, and
 * those of a task that a retry would resume are retained until it is deleted, and count towards the limits of its list.
 * A task that has joined another by its deduplication key counts as one more parent of it.
 */
export class FinishedTasks {
  readonly #latest = new RetainedTasks();
  /** Failed tasks that have aged out of `#latest`. */
  readonly #failures = new RetainedTasks();
  /** Failed tasks whose family would push all others out of `#failures`, and then be deleted before it can be retried. */
  readonly #largeFailures = new RetainedTasks();
  /** Overdue tasks that an ancestor needs. */
  readonly #children = new FinishedChildren();
  /** Overdue tasks whose ancestor has just finished. */
  readonly #postponed = new RetainedTasks();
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
    view.finishes += 1;
    const task: RetainedTask = { view, finish: view.finishes, at: now, bytes: undefined, outcome: 'unread' };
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
    this.#largeFailures.left();
    const holder = this.#children.findHolder(view);
    const task = this.#children.remove(view);
    if (holder !== undefined && task !== undefined) this.#uncount(task, holder);
    this.release(view);
  }

  /** Has the descendants that are retained for a task examined again, because its phase has changed or it has restarted. */
  release({ taskId }: TaskView): void {
    for (const task of this.#children.take(taskId)) {
      this.#uncount(task, taskId);
      this.putBack(task);
    }
  }

  #uncount({ bytes = 0 }: RetainedTask, holder: TaskId): void {
    for (const tasks of [this.#latest, this.#failures, this.#largeFailures])
      if (tasks.hasFamily(holder)) tasks.resizeFamily(holder, { count: -1, bytes: -bytes });
  }

  /** Returns a task to its list, such as a candidate that must not be deleted yet. */
  putBack(task: RetainedTask): void {
    if (task.outcome === 'failed_large') this.#largeFailures.push(task);
    else (task.outcome === 'failed' ? this.#failures : this.#latest).push(task);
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

  /** Returns the used fraction of the limit that is nearest, or furthest exceeded. */
  share(retention: Retention): number {
    return Math.max(...this.#listAllowances(retention).map(({ share }) => share));
  }

  /** Returns the lists with their limits, the fullest first. Under load, the first can fill every batch of candidates. */
  #listAllowances(retention: Retention): readonly Allowance[] {
    const { retainFailedMs: timeMs, retainFamilyBytes = Infinity } = retention;
    const familyLimits = { timeMs, count: Infinity, bytes: retainFamilyBytes, overheadBytes: FINISHED_TASK_BYTES };
    return [
      { tasks: this.#latest, limits: latestLimits(retention) },
      { tasks: this.#failures, limits: { ...latestLimits(retention), timeMs } },
      { tasks: this.#largeFailures, limits: familyLimits },
    ]
      .map(({ tasks, limits }) => ({ tasks, limits, share: tasks.share(limits) }))
      .sort((a, b) => b.share - a.share);
  }

  /** Takes up to `countMax` candidates for deletion. Read their statuses and pass them to `settle`. */
  take(now: number, retention: Retention, countMax: number): readonly RetainedTask[] {
    const taken: RetainedTask[] = [];
    let bytes = 0;
    const takeFrom = (tasks: RetainedTasks, limits: RetentionLimits) => {
      while (taken.length < countMax && bytes < countMax * BYTES_PER_CANDIDATE) {
        const task = tasks.takeOverdue(limits, now - LATE_MS_MAX);
        if (task === undefined) return;
        if (!isCurrent(task)) continue;
        taken.push(task);
        bytes += task.bytes ?? 0;
      }
    };
    takeFrom(this.#postponed, FAMILY_GRACE);
    for (const { tasks, limits } of this.#listAllowances(retention)) takeFrom(tasks, limits);
    return taken;
  }

  /** Returns the finished ancestors that `settle` has to know for a candidate with this status. */
  listFinishedAncestors(status: RecordResult<TaskStatus>, joiners?: readonly TaskId[]): readonly TaskView[] {
    return this.#listParents(status, joiners)
      .flatMap((parent) => [parent, this.#findHolder(parent)])
      .filter((view): view is TaskView => view?.finished === true);
  }

  /** Decides whether to delete a candidate. Otherwise it is put back into the right list. */
  settle(task: RetainedTask, status: RecordResult<TaskStatus>, context: SettleContext): 'delete' | 'keep' {
    if (status.kind === 'missing') return 'keep';
    // An unreadable status is of no use.
    if (status.kind === 'unreadable') return 'delete';
    // Drop this entry, because the task has another one in `#largeFailures`.
    if (task.outcome !== 'failed_large' && this.#largeFailures.hasFamily(task.view.taskId)) return 'keep';
    const known = { ...task, at: status.ctime };
    const parents = this.#listParents(status, context.joiners?.get(task.view.taskId));
    if (parents.some((parent) => this.#keepForParent(known, parent, context))) return 'keep';
    if (known.at > task.at + LATE_MS_MAX) this.#latest.push({ ...known, outcome: 'unread' });
    else if (task.outcome === 'unread' && isFailureStatus(status.value))
      this.#failures.push({ ...known, outcome: 'failed' });
    else return 'delete';
    return 'keep';
  }

  /** Retains a task if its parent may run again and reuse it. */
  #keepForParent(task: RetainedTask, parent: TaskView, { now, parents, retention }: SettleContext): boolean {
    const known = parents.get(parent.taskId);
    // The retry of a plain parent reuses its children too, but is rare after a success.
    const hasFailed = known?.status.kind === 'found' && known.status.value.outcome !== 'succeeded';
    const isResumable = hasFailed || known?.isResumable !== false;
    if (parent.phase === 'absent' || findNeed({ isFinished: parent.finished, isResumable }) === undefined) return false;
    const holder = this.#findHolder(parent) ?? parent;
    // Stop at a cycle, which deleting and resubmitting ids can form.
    if (holder === task.view) return false;
    // A task that was retried and finished again can be a candidate twice.
    if (this.#children.findHolder(task.view) !== undefined) return true;
    if (holder.finished) {
      const { status } = parents.get(holder.taskId) ?? {};
      if (status?.kind === 'unreadable') return false;
      const finishedAt = status?.kind === 'found' ? status.ctime : now;
      if (status?.kind !== 'found' || now < finishedAt + FAMILY_GRACE.timeMs) {
        this.#postponed.push({ ...task, at: Math.max(task.at, finishedAt) });
        return true;
      }
      const size = { count: 1, bytes: task.bytes ?? 0 };
      if (isFailureStatus(status.value)) this.#growFailedFamily(holder, size, { finishedAt, retention });
      else this.#latest.resizeFamily(holder.taskId, size);
    }
    this.#children.add(task, holder.taskId);
    // Its own descendants move to the same holder.
    this.release(task.view);
    return true;
  }

  #growFailedFamily(
    head: TaskView,
    size: { readonly count: number; readonly bytes: number },
    { finishedAt, retention }: { readonly finishedAt: number; readonly retention: Retention },
  ): void {
    if (this.#largeFailures.hasFamily(head.taskId)) return this.#largeFailures.resizeFamily(head.taskId, size);
    this.#failures.resizeFamily(head.taskId, size);
    if (retention.retainFamilyBytes === undefined) return;
    const family = this.#failures.takeOversized(head.taskId, latestLimits(retention));
    if (family === undefined) return;
    this.#largeFailures.resizeFamily(head.taskId, family);
    this.#largeFailures.push({ view: head, finish: head.finishes, at: finishedAt, bytes: 0, outcome: 'failed_large' });
  }

  /** One unfinished parent is enough to keep a task, and needs no read. */
  #listParents(status: RecordResult<TaskStatus>, joiners: readonly TaskId[] = []): readonly TaskView[] {
    const parent = status.kind === 'found' ? status.value.parent : undefined;
    const views = (parent === undefined ? joiners : [parent, ...joiners]).flatMap((taskId) => this.#find(taskId) ?? []);
    const unfinished = views.find(({ hasSpec, finished }) => hasSpec && !finished);
    return unfinished === undefined ? views : [unfinished];
  }

  #findHolder(view: TaskView): TaskView | undefined {
    const holder = this.#children.findHolder(view);
    return holder === undefined ? undefined : this.#find(holder);
  }
}

interface Allowance {
  readonly tasks: RetainedTasks;
  readonly limits: RetentionLimits;
  /** The used fraction of the limits. */
  readonly share: number;
}

interface SettleContext {
  readonly now: number;
  readonly retention: Retention;
  /** The tasks from `listFinishedAncestors`. */
  readonly parents: ReadonlyMap<TaskId, FinishedParent>;
  /** The tasks that have joined each candidate. */
  readonly joiners?: ReadonlyMap<TaskId, readonly TaskId[]>;
}

function latestLimits({ retainFinishedMs, retainFinishedMax, retainFinishedBytes }: Retention): RetentionLimits {
  return { timeMs: retainFinishedMs, count: retainFinishedMax, bytes: retainFinishedBytes };
}
