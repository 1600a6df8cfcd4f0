import type { TaskId, TaskStatus } from '@reeve/tasks';

/** The task that a caller waits for. */
export interface WaitTarget {
  readonly taskId: TaskId;
  /** How the caller got the task; `by_id` does not prove that it was ever submitted. */
  readonly origin: 'submitted' | 'found' | 'joined' | 'by_id';
  /** The task whose attempt is waiting. */
  readonly waiter: TaskId | undefined;
  /** Whether the wait begins in the turn in which the task's submit has returned. */
  readonly followsSubmit?: boolean | undefined;
}

/** A wait for a final status. It has callbacks instead of a promise, because a parent may have many thousands. */
export interface Wait extends WaitTarget {
  resolve(status: TaskStatus): void;
  reject(error: unknown): void;
}

const NO_WAITS: readonly Wait[] = [];

/** The unsettled waits of one connection, by task. */
export class PendingWaits {
  readonly #byTask = new Map<TaskId, readonly Wait[]>();
  readonly #onLastRemoved: (taskId: TaskId) => void;

  /** @param onLastRemoved called when a task has no more waits */
  constructor(onLastRemoved: (taskId: TaskId) => void) {
    this.#onLastRemoved = onLastRemoved;
  }

  get isEmpty(): boolean {
    return this.#byTask.size === 0;
  }

  has(taskId: TaskId): boolean {
    return this.#byTask.has(taskId);
  }

  list(): readonly Wait[] {
    return [...this.#byTask.values()].flat();
  }

  add(wait: Wait): void {
    const others = this.#byTask.get(wait.taskId);
    this.#byTask.set(wait.taskId, others === undefined ? [wait] : [...others, wait]);
  }

  /** Removes a wait without settling it. Returns whether it was pending. */
  remove(wait: Wait): boolean {
    const waits = this.#byTask.get(wait.taskId) ?? NO_WAITS;
    if (!waits.includes(wait)) return false;
    if (waits.length === 1) this.#take(wait.taskId);
    else this.#byTask.set(wait.taskId, waits.toSpliced(waits.indexOf(wait), 1));
    return true;
  }

  resolveAll(taskId: TaskId, status: TaskStatus): void {
    for (const wait of this.#take(taskId)) wait.resolve(status);
  }

  rejectAll(taskId: TaskId, error: unknown): void {
    for (const wait of this.#take(taskId)) wait.reject(error);
  }

  #take(taskId: TaskId): readonly Wait[] {
    const waits = this.#byTask.get(taskId);
    if (waits === undefined) return NO_WAITS;
    this.#byTask.delete(taskId);
    this.#onLastRemoved(taskId);
    return waits;
  }
}
