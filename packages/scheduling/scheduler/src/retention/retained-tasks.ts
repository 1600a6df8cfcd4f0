import type { TaskId } from '@reeve/tasks';
import { NearlySortedQueue } from '../backlog/nearly-sorted-queue.ts';
import type { TaskView } from '../cluster/task-view.ts';

/** A retained finished task. */
export interface RetainedTask {
  readonly view: TaskView;
  /** The value of `view.finishes` that it stands for. */
  readonly finish: number;
  /** A lower bound on its finish time, in milliseconds since the epoch. */
  readonly at: number;
  /** The size of its spec and status. Undefined until measured. */
  bytes: number | undefined;
  /** `unread` unless the task is known to have failed. `failed_large` if its family alone exceeds the limits, too. */
  readonly outcome: 'unread' | 'failed' | 'failed_large';
}

/** The limits of one retention list. */
export interface RetentionLimits {
  readonly timeMs: number;
  readonly count: number;
  readonly bytes: number;
  /** What each task adds to `bytes`, besides its records. Default: 0. */
  readonly overheadBytes?: number;
}

/** The descendants that are retained with a task. */
interface Family {
  count: number;
  bytes: number;
  /** False while the task is a candidate for deletion. */
  isCounted: boolean;
}

/** Stale entries are purged once they may make up this share of the list. */
const STALE_SHARE = 0.1;

/** Finished tasks, oldest first. The descendants that are retained with one count towards the limits until it is taken. */
export class RetainedTasks {
  #byAge = new NearlySortedQueue<RetainedTask>(isOlder);
  #bytes = 0;
  readonly #families = new Map<TaskId, Family>();
  readonly #descendants = { count: 0, bytes: 0 };
  /** Number of tasks removed since the last purge, from this list or another. */
  #left = 0;

  push(task: RetainedTask): void {
    this.#byAge.push(task);
    this.#bytes += task.bytes ?? 0;
    if (this.#families.size > 0) this.#countFamily(task.view.taskId, { isCounted: true });
  }

  hasFamily(head: TaskId): boolean {
    return this.#families.has(head);
  }

  /** Adds descendants to the family of a task, or subtracts them if the amounts are negative. */
  resizeFamily(head: TaskId, { count, bytes }: Pick<Family, 'count' | 'bytes'>): void {
    const family = this.#families.get(head) ?? { count: 0, bytes: 0, isCounted: true };
    for (const sum of family.isCounted ? [family, this.#descendants] : [family]) {
      sum.count += count;
      sum.bytes += bytes;
    }
    if (family.count === 0) this.#families.delete(head);
    else this.#families.set(head, family);
  }

  /** Removes and returns the descendants of a task if, together with it, they exceed the limits. */
  takeOversized(head: TaskId, limits: RetentionLimits): Pick<Family, 'count' | 'bytes'> | undefined {
    const { count = 0, bytes = 0 } = this.#families.get(head) ?? {};
    if (count + 1 <= limits.count && bytes <= limits.bytes) return undefined;
    this.resizeFamily(head, { count: -count, bytes: -bytes });
    return { count, bytes };
  }

  #countFamily(head: TaskId, { isCounted }: Pick<Family, 'isCounted'>): void {
    const family = this.#families.get(head);
    if (family === undefined || family.isCounted === isCounted) return;
    family.isCounted = isCounted;
    this.#descendants.count += isCounted ? family.count : -family.count;
    this.#descendants.bytes += isCounted ? family.bytes : -family.bytes;
  }

  /** Records that a task, possibly in this list, is no longer finished. */
  left(): void {
    this.#left += 1;
  }

  /** Returns the used fraction of the count or size limit, whichever is higher. */
  share({ count, bytes, overheadBytes = 0 }: RetentionLimits): number {
    const tasks = this.#byAge.size + this.#descendants.count;
    return Math.max(tasks / count, (this.#bytes + this.#descendants.bytes + tasks * overheadBytes) / bytes);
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
    if (this.#families.size > 0 && isCurrent(first)) this.#countFamily(first.view.taskId, { isCounted: false });
    return this.#byAge.pop();
  }

  #purge(): void {
    const all = this.#byAge;
    this.#byAge = new NearlySortedQueue(isOlder);
    this.#bytes = 0;
    this.#left = 0;
    // Unmeasured entries stay until they are measured.
    for (const task of all.items()) if (isCurrent(task) || task.bytes === undefined) this.push(task);
  }
}

/** An entry is stale once its task is deleted or retried, even if the task has finished again. */
export function isCurrent({ view, finish }: RetainedTask): boolean {
  return view.finished && view.finishes === finish;
}

function isOlder(a: RetainedTask, b: RetainedTask): boolean {
  return a.at < b.at;
}
