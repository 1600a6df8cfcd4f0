import { codeOf } from '@reeve/base';
import { setTimeout } from '@reeve/base/timers';
import { BLOB_WAIT_KEEP_MS, type TaskId } from '@reeve/tasks';

/** A transfer that takes longer counts as a wait, because a frozen store fails it only much later. */
const SLOW_MS = 1_000;
const TASKS_MAX = 1_000;

/** One try to move a value that a task needs. */
export interface AwaitedTransfer {
  readonly taskId: TaskId;
  /** The same for each try of a value. */
  readonly value: string;
  readonly signal?: AbortSignal | undefined;
}

interface Wait {
  /** The slow tries in progress. */
  tries: number;
  expiry?: NodeJS.Timeout;
}

/**
 * The tasks of one worker that wait for the blob store. A task waits from a slow or failed try until that value has moved.
 * It is listed between its tries too, also while it is handed back or suspended.
 */
export class BlobWaits {
  readonly #waits = new Map<TaskId, Map<string, Wait>>();
  #onChange: () => void = () => {};

  get taskIds(): readonly TaskId[] {
    return [...this.#waits.keys()];
  }

  /** Sets the callback for changes of `taskIds`. */
  listen(onChange: () => void): void {
    this.#onChange = onChange;
  }

  async observe<T>({ taskId, value, signal }: AwaitedTransfer, transfer: () => Promise<T>): Promise<T> {
    let slow: Wait | undefined;
    const timer = setTimeout(() => {
      slow = this.#add(taskId, value);
      if (slow !== undefined) slow.tries += 1;
    }, SLOW_MS);
    try {
      const result = await transfer();
      this.#remove(taskId, value);
      return result;
    } catch (error) {
      // The store has not failed a try that its caller has ended early.
      if (signal?.aborted === true ? slow !== undefined : isOutage(error)) this.note(taskId, value);
      else if (signal?.aborted !== true) this.#remove(taskId, value);
      throw error;
    } finally {
      clearTimeout(timer);
      if (slow !== undefined) slow.tries -= 1;
    }
  }

  /** Records a failed try, or one that another process is making. */
  note(taskId: TaskId, value: string): void {
    const wait = this.#add(taskId, value);
    if (wait === undefined) return;
    clearTimeout(wait.expiry);
    wait.expiry = setTimeout(() => wait.tries === 0 && this.#remove(taskId, value), BLOB_WAIT_KEEP_MS).unref();
  }

  forget(taskId: TaskId): void {
    for (const value of this.#waits.get(taskId)?.keys() ?? []) this.#remove(taskId, value);
  }

  #add(taskId: TaskId, value: string): Wait | undefined {
    const known = this.#waits.get(taskId);
    if (known === undefined && this.#waits.size >= TASKS_MAX) return undefined;
    const wait = known?.get(value) ?? { tries: 0 };
    this.#waits.set(taskId, (known ?? new Map()).set(value, wait));
    if (known === undefined) this.#onChange();
    return wait;
  }

  #remove(taskId: TaskId, value: string): void {
    const waits = this.#waits.get(taskId);
    clearTimeout(waits?.get(value)?.expiry);
    if (waits?.delete(value) !== true || waits.size > 0) return;
    this.#waits.delete(taskId);
    this.#onChange();
  }
}

function isOutage(error: unknown): boolean {
  return codeOf(error) === 'blob_store_unavailable';
}
