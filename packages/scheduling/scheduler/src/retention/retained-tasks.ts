import { NearlySortedQueue } from '../backlog/nearly-sorted-queue.ts';
import type { TaskView } from '../cluster/task-view.ts';

/** A finished task that is kept. */
export interface KeptTask {
  readonly view: TaskView;
  /** When it finished, or earlier: milliseconds since the epoch. */
  readonly at: number;
  /** Those of its specification and status; undefined until they were measured. */
  bytes: number | undefined;
  /** Unless `failed`, what has come of it is not known here. */
  readonly outcome: 'unread' | 'failed';
}

/** What is kept of tasks. */
export interface KeepLimits {
  readonly timeMs: number;
  readonly count: number;
  readonly bytes: number;
}

/** What has left is sorted out as soon as it may be such a part of all. */
const LEFT_SHARE = 0.1;

/** Finished tasks, the oldest first. */
export class RetainedTasks {
  #byAge = new NearlySortedQueue<KeptTask>(isOlder);
  #bytes = 0;
  /** How many tasks have left since that was sorted out, of these or others. */
  #left = 0;

  push(task: KeptTask): void {
    this.#byAge.push(task);
    this.#bytes += task.bytes ?? 0;
  }

  /** A task, which may be in here, is finished no longer. */
  left(): void {
    this.#left += 1;
  }

  /** How much of its room is taken: 1 is all that the limits allow. */
  share({ count, bytes }: KeepLimits): number {
    return Math.max(this.#byAge.size / count, this.#bytes / bytes);
  }

  /** The bytes of a task that is in here. */
  learnBytes(task: KeptTask, bytes: number): void {
    task.bytes = bytes;
    this.#bytes += bytes;
  }

  /** Takes out the oldest when its time is over, or when there are too many. One that was not measured stays until it is. */
  takeOverdue(limits: KeepLimits, now: number): KeptTask | undefined {
    // Those that are there do not go for those that are not.
    if (this.share(limits) > 1 && this.#left > this.#byAge.size * LEFT_SHARE) this.#sortOut();
    const first = this.#byAge.peek();
    if (first?.bytes === undefined) return undefined;
    if (first.at + limits.timeMs > now && this.share(limits) <= 1) return undefined;
    this.#bytes -= first.bytes;
    return this.#byAge.pop();
  }

  #sortOut(): void {
    const all = this.#byAge;
    this.#byAge = new NearlySortedQueue(isOlder);
    this.#bytes = 0;
    this.#left = 0;
    // What is to be measured stays until it is.
    for (const task of all.items()) if (task.view.finished || task.bytes === undefined) this.push(task);
  }
}

function isOlder(a: KeptTask, b: KeptTask): boolean {
  return a.at < b.at;
}
