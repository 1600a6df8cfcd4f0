import { NearlySortedQueue } from '../backlog/nearly-sorted-queue.ts';
import type { TaskView } from '../cluster/task-view.ts';

/** A retained finished task. */
export interface RetainedTask {
  readonly view: TaskView;
  /** A lower bound on its finish time, in milliseconds since the epoch. */
  readonly at: number;
  /** The size of its spec and status. Undefined until measured. */
  bytes: number | undefined;
  /** `unread` unless the task is known to have failed. */
  readonly outcome: 'unread' | 'failed';
}

/** The limits of one retention list. */
export interface RetentionLimits {
  readonly timeMs: number;
  readonly count: number;
  readonly bytes: number;
}

/** Stale entries are purged once they may make up this share of the list. */
const STALE_SHARE = 0.1;

/** Finished tasks, oldest first. */
export class RetainedTasks {
  #byAge = new NearlySortedQueue<RetainedTask>(isOlder);
  #bytes = 0;
  /** Number of tasks removed since the last purge, from this list or another. */
  #left = 0;

  push(task: RetainedTask): void {
    this.#byAge.push(task);
    this.#bytes += task.bytes ?? 0;
  }

  /** Records that a task, possibly in this list, is no longer finished. */
  left(): void {
    this.#left += 1;
  }

  /** Returns the used fraction of the count or size limit, whichever is higher. */
  share({ count, bytes }: RetentionLimits): number {
    return Math.max(this.#byAge.size / count, this.#bytes / bytes);
  }

  /** Sets the size of a task in this list. */
  learnBytes(task: RetainedTask, bytes: number): void {
    task.bytes = bytes;
    this.#bytes += bytes;
  }

  /**
   * Takes the oldest task if it has expired or the list is over its limits. An unmeasured task stays until measured.
   */
  takeOverdue(limits: RetentionLimits, now: number): RetainedTask | undefined {
    // Purge first, so that stale entries do not push out live tasks.
    if (this.share(limits) > 1 && this.#left > this.#byAge.size * STALE_SHARE) this.#purge();
    const first = this.#byAge.peek();
    if (first?.bytes === undefined) return undefined;
    if (first.at + limits.timeMs > now && this.share(limits) <= 1) return undefined;
    this.#bytes -= first.bytes;
    return this.#byAge.pop();
  }

  #purge(): void {
    const all = this.#byAge;
    this.#byAge = new NearlySortedQueue(isOlder);
    this.#bytes = 0;
    this.#left = 0;
    // Unmeasured entries stay until they are measured.
    for (const task of all.items()) if (task.view.finished || task.bytes === undefined) this.push(task);
  }
}

function isOlder(a: RetainedTask, b: RetainedTask): boolean {
  return a.at < b.at;
}
