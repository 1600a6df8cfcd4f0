import { Heap } from '@reeve/base';
import { isSerialKey } from '@reeve/tasks';
import { NearlySortedQueue } from './nearly-sorted-queue.ts';
import type { PendingTask } from './pending-task.ts';

/**
 * Decides which task of each `serial` key starts next: the first in commit order. A task that is delayed, or waits for a
 * retry, lets later ones pass until it is due.
 */
export class SerialOrder {
  /** Entries are removed lazily, when they reach the top. */
  readonly #byKey = new Map<string, Heap<PendingTask>>();
  /** Tasks whose spec is unread. Any of them may have a serial key, so they hold back serial tasks that arrived later. */
  readonly #unread = new NearlySortedQueue<PendingTask>((a, b) => a.arrivedAs < b.arrivedAs);
  /** Keys whose first task may be able to start. */
  readonly #dirty = new Set<string>();

  /** Whether a serial task waits for the specs of other tasks to be read. */
  get awaitsReads(): boolean {
    return this.#dirty.size > 0;
  }

  /** Adds a task that waits and is not delayed. */
  add(task: PendingTask): void {
    if (task.requirements === undefined) return this.#unread.push(task);
    for (const key of task.keys) {
      if (!isSerialKey(key)) continue;
      const tasks = this.#byKey.get(key) ?? new Heap(wasSubmittedFirst);
      this.#byKey.set(key, tasks);
      tasks.push(task);
    }
  }

  /** Handles a task that has stopped waiting or is delayed. */
  remove({ keys }: PendingTask): void {
    for (const key of keys) if (isSerialKey(key)) this.#dirty.add(key);
  }

  /** Marks a key so that its first task is checked again. */
  recheck(key: string): void {
    this.#dirty.add(key);
  }

  keys(): Iterable<string> {
    return this.#byKey.keys();
  }

  /** Whether no task with this key has to start before `task`. */
  isNext(task: PendingTask, key: string): boolean {
    if (this.#first(key) !== task) return false;
    if (task.arrivedAs < this.#firstUnread()) return true;
    this.#dirty.add(key);
    return false;
  }

  /** Returns the parked tasks that are next for their key. */
  takeNext(hasRoom: (key: string) => boolean): readonly PendingTask[] {
    const firstUnread = this.#firstUnread();
    const next: PendingTask[] = [];
    for (const key of this.#dirty) {
      const first = this.#first(key);
      const isParked = first?.stage === 'parked' && first.parkedUnder === key && hasRoom(key);
      if (isParked && first.arrivedAs >= firstUnread) continue;
      this.#dirty.delete(key);
      if (isParked) next.push(first);
    }
    return next;
  }

  #first(key: string): PendingTask | undefined {
    const tasks = this.#byKey.get(key);
    for (let first = tasks?.peek(); first !== undefined; first = tasks?.peek()) {
      if (first.stage !== 'away' && first.stage !== 'delayed') return first;
      tasks?.pop();
    }
    this.#byKey.delete(key);
    return undefined;
  }

  #firstUnread(): number {
    for (let first = this.#unread.peek(); first !== undefined; first = this.#unread.peek()) {
      if (first.requirements === undefined && first.stage !== 'away') return first.arrivedAs;
      this.#unread.pop();
    }
    return Number.POSITIVE_INFINITY;
  }
}

/** Tasks of one transaction share a zxid. Those of earlier releases and of schedules have no position, but ordered ids. */
function wasSubmittedFirst(a: PendingTask, b: PendingTask): boolean {
  if (a.submission.zxid !== b.submission.zxid) return a.submission.zxid < b.submission.zxid;
  if (a.submission.position !== b.submission.position) return a.submission.position < b.submission.position;
  return a.taskId < b.taskId;
}
