import { TimerHeap } from '@reeve/base';
import type { TaskId, WakeConditions } from '@reeve/tasks';
import type { PendingTask } from '../backlog/pending-task.ts';
import { awaitsCancellation, type TaskView } from '../cluster/task-view.ts';

/** What a suspended task waits for, besides its timer and its cancellation. */
interface Waits {
  readonly signals: readonly string[];
  readonly anyOf: readonly TaskId[];
  /** Finished tasks are dropped from the end, and only the last one is watched. */
  readonly allOf: TaskId[];
}

/** Shared by all tasks that only sleep. */
const NO_WAITS: Waits = { signals: [], anyOf: [], allOf: [] };

export interface SuspendedTasksOptions {
  readonly find: (taskId: TaskId) => TaskView | undefined;
  readonly now: () => number;
  /** Called when a task is ready to enter the backlog. */
  readonly onWake: (view: TaskView) => void;
}

/**
 * The suspended tasks, which are kept out of the backlog until one of their wake conditions holds. Conditions are
 * evaluated against the current state, when a task is added and after each relevant event, so no wake-up can be lost.
 */
export class SuspendedTasks {
  readonly #options: SuspendedTasksOptions;
  readonly #tasks = new Map<PendingTask, Waits>();
  readonly #timers = new TimerHeap<PendingTask>((task, at) => this.#tasks.has(task) && task.notBefore === at);
  /** The tasks that watch each unfinished task. */
  readonly #watchers = new Map<TaskId, Set<PendingTask>>();

  constructor(options: SuspendedTasksOptions) {
    this.#options = options;
  }

  get count(): number {
    return this.#tasks.size;
  }

  tasks(): Iterable<PendingTask> {
    return this.#tasks.keys();
  }

  /** When the next timer is due. */
  get dueAt(): number | undefined {
    return this.#timers.dueAt;
  }

  /**
   * Suspends a task whose retry record has just been read, or wakes it at once.
   *
   * @param pendingSignals the names of its pending signals, listed during the same read
   */
  add(task: PendingTask, conditions: WakeConditions, pendingSignals: readonly string[]): void {
    const { signals = [], anyOf = [], allOf = [] } = conditions;
    const isSleep = signals.length + anyOf.length + allOf.length === 0;
    const waits = isSleep ? NO_WAITS : { signals, anyOf, allOf: [...allOf] };
    task.stage = 'suspended';
    this.#tasks.set(task, waits);
    const view = this.#options.find(task.taskId);
    const isReady =
      (view !== undefined && mustWake(view)) ||
      signals.some((name) => pendingSignals.includes(name)) ||
      anyOf.some((taskId) => this.#hasFinished(taskId)) ||
      (allOf.length > 0 && !this.#watchNext(task, waits));
    if (isReady) return this.#wake(task);
    for (const taskId of anyOf) this.#watch(taskId, task);
    this.#timers.push(task, task.notBefore);
  }

  /** Wakes the tasks whose timer is due. */
  wakeDue(now: number): void {
    for (let task = this.#timers.takeDue(now); task !== undefined; task = this.#timers.takeDue(now)) this.#wake(task);
  }

  /** Wakes a task, if it is suspended. */
  wake(task: PendingTask | undefined): void {
    if (task !== undefined && this.#tasks.has(task)) this.#wake(task);
  }

  signalSent({ pending: task }: TaskView, name: string): void {
    // The read in flight may have listed the signals already, so it has to be repeated.
    if (task?.stage === 'reading' && !task.isUntried) task.retryWritten();
    else if (task !== undefined && this.#tasks.get(task)?.signals.includes(name) === true) this.#wake(task);
  }

  /** Call after every change of a task. */
  taskChanged(view: TaskView): void {
    if (this.#tasks.size === 0) return;
    const { taskId, pending } = view;
    if (pending !== undefined && this.#tasks.has(pending)) {
      if (view.phase !== 'waiting') this.remove(pending);
      else if (mustWake(view)) this.#wake(pending);
    }
    const watchers = this.#watchers.get(taskId);
    if (watchers === undefined || !this.#hasFinished(taskId)) return;
    this.#watchers.delete(taskId);
    for (const task of watchers) {
      const waits = this.#tasks.get(task) as Waits;
      if (waits.anyOf.includes(taskId) || !this.#watchNext(task, waits)) this.#wake(task);
    }
  }

  /** Drops a task, if it is suspended. */
  remove(task: PendingTask): void {
    const waits = this.#tasks.get(task);
    if (waits === undefined) return;
    this.#tasks.delete(task);
    task.stage = 'away';
    task.notBefore = 0;
    for (const taskId of [...waits.anyOf, ...waits.allOf.slice(-1)]) {
      const watchers = this.#watchers.get(taskId);
      watchers?.delete(task);
      if (watchers?.size === 0) this.#watchers.delete(taskId);
    }
  }

  #wake(task: PendingTask): void {
    task.markWoken(this.#options.now());
    this.remove(task);
    const view = this.#options.find(task.taskId);
    if (view?.phase === 'waiting') this.#options.onWake(view);
  }

  /** Watches an unfinished task of `allOf`. Returns false if there is none. */
  #watchNext(task: PendingTask, { allOf }: Waits): boolean {
    for (let last = allOf.at(-1); last !== undefined; last = allOf.at(-1)) {
      if (!this.#hasFinished(last)) {
        this.#watch(last, task);
        return true;
      }
      allOf.pop();
    }
    return false;
  }

  #watch(taskId: TaskId, task: PendingTask): void {
    this.#watchers.set(taskId, (this.#watchers.get(taskId) ?? new Set<PendingTask>()).add(task));
  }

  /** A deleted task counts as finished. It never will finish, so the waiting handler must be woken to learn that. */
  #hasFinished(taskId: TaskId): boolean {
    const phase = this.#options.find(taskId)?.phase;
    return phase !== 'waiting' && phase !== 'assigned';
  }
}

/** A forced cancellation also ends the waits of a clean-up. */
function mustWake(view: TaskView): boolean {
  return view.isForced || awaitsCancellation(view);
}
