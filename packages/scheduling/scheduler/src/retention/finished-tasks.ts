import type { RecordResult, TaskId, TaskStatus } from '@reeve/tasks';
import { taskIdTime } from '@reeve/tasks';
import type { TaskView } from '../cluster/task-view.ts';
import { FinishedChildren } from './finished-children.ts';
import { type KeepLimits, type KeptTask, RetainedTasks } from './retained-tasks.ts';

/** How long finished tasks are kept. */
export interface Retention {
  /** At least this long after they finished, unless there are too many. */
  readonly retainFinishedMs: number;
  /** Beyond this number the oldest go at once. */
  readonly retainFinishedMax: number;
  /** The same, for the bytes of their specifications and statuses. */
  readonly retainFinishedBytes: number;
  /** So long those stay that have failed. Of those that only stay for that, there are as many again, and as many bytes. */
  readonly retainFailedMs: number;
}

/** By so much a task may have finished later than is known here, milliseconds: its news have been on their way. */
const LATE_MS_MAX = 5_000;
/** So many bytes of statuses are read together, about, to find out what has come of old tasks. */
const BYTES_PER_TAKE = 16 * 1024 * 1024;

/**
 * The finished tasks. The watch says which there are, but not what has come of them: only when one would have to go its
 * status is read, and one that has failed goes to a place of its own. So a new primary, which finds them all together, ends
 * up with the same.
 *
 * The children of an unfinished task stay, whatever else is said: when it runs again, it asks for their results.
 */
export class FinishedTasks {
  readonly #latest = new RetainedTasks();
  /** Failed tasks that are older than those. */
  readonly #failures = new RetainedTasks();
  /** Those that would have to go, if their parents were finished. They take no room from others. */
  readonly #children = new FinishedChildren();
  readonly #find: (taskId: TaskId) => TaskView | undefined;
  #unmeasured: KeptTask[] = [];
  #count = 0;
  #deleted = 0;

  constructor(find: (taskId: TaskId) => TaskView | undefined) {
    this.#find = find;
  }

  /** How many finished tasks there are. */
  get count(): number {
    return this.#count;
  }

  /** A task has finished just now. */
  add(view: TaskView, now: number): void {
    this.#count += 1;
    const task: KeptTask = { view, at: now, bytes: undefined, outcome: 'unread' };
    this.#latest.push(task);
    this.#unmeasured.push(task);
  }

  /** A finished task was found. When it finished is not known, but its id says when it was submitted. */
  find(view: TaskView, now: number): void {
    // The submitter's clock may have been ahead.
    this.add(view, Math.min(now, taskIdTime(view.taskId)));
  }

  /** A task is finished no longer: redriven, or deleted by whomever. */
  remove(view: TaskView): void {
    this.#count -= 1;
    if (view.phase === 'absent') this.#deleted += 1;
    this.#latest.left();
    this.#failures.left();
    this.#children.remove(view);
  }

  /** A task is finished or gone: its children are kept as others are. */
  release({ taskId }: TaskView): void {
    for (const task of this.#children.take(taskId)) {
      (task.outcome === 'failed' ? this.#failures : this.#latest).push(task);
    }
  }

  /** How many were deleted since the last call. */
  takeDeleted(): number {
    const deleted = this.#deleted;
    this.#deleted = 0;
    return deleted;
  }

  /** The tasks whose bytes are to be found out, each of them once. */
  takeUnmeasured(): readonly KeptTask[] {
    const tasks = this.#unmeasured;
    this.#unmeasured = [];
    return tasks;
  }

  learnBytes(task: KeptTask, bytes: number): void {
    this.#latest.learnBytes(task, bytes);
  }

  /** How much of the room for finished tasks is taken: 1 is all of it. */
  share(retention: Retention): number {
    return this.#latest.share(limitsOfLatest(retention));
  }

  /** Takes out tasks that may have to go, at most `countMax`. Their statuses are to be read, and told by `settle`. */
  take(now: number, retention: Retention, countMax: number): readonly KeptTask[] {
    // One that was run again and has finished anew is in here twice.
    const taken = new Map<TaskView, KeptTask>();
    let bytes = 0;
    const takeFrom = (tasks: RetainedTasks, limits: KeepLimits) => {
      while (taken.size < countMax && bytes < BYTES_PER_TAKE) {
        const task = tasks.takeOverdue(limits, now - LATE_MS_MAX);
        if (task === undefined) return;
        if (!task.view.finished) continue;
        taken.set(task.view, task);
        bytes += task.bytes ?? 0;
      }
    };
    takeFrom(this.#latest, limitsOfLatest(retention));
    takeFrom(this.#failures, { ...limitsOfLatest(retention), timeMs: retention.retainFailedMs });
    return [...taken.values()];
  }

  /** Says whether a task that was taken out is to be deleted. Otherwise it is back where it belongs. */
  settle(task: KeptTask, status: RecordResult<TaskStatus>): 'delete' | 'keep' {
    if (status.kind === 'missing') return 'keep';
    // Nobody can make use of it.
    if (status.kind === 'unreadable') return 'delete';
    const known = { ...task, at: status.ctime };
    const { parent } = status.value;
    if (parent !== undefined && isUnfinished(this.#find(parent))) this.#children.add(known, parent);
    else if (known.at > task.at + LATE_MS_MAX) this.#latest.push({ ...known, outcome: 'unread' });
    else if (task.outcome === 'unread' && isFailure(status.value)) this.#failures.push({ ...known, outcome: 'failed' });
    else return 'delete';
    return 'keep';
  }
}

function limitsOfLatest({ retainFinishedMs, retainFinishedMax, retainFinishedBytes }: Retention): KeepLimits {
  return { timeMs: retainFinishedMs, count: retainFinishedMax, bytes: retainFinishedBytes };
}

function isUnfinished(view: TaskView | undefined): boolean {
  return view?.phase === 'waiting' || view?.phase === 'assigned';
}

/** Whether somebody may still want to find out why, and run it again. */
function isFailure({ outcome }: TaskStatus): boolean {
  return outcome === 'failed' || outcome === 'lost' || outcome === 'expired';
}
