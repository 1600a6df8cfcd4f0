import { Heap, TimerHeap } from '@reeve/base';
import { debounceLimitKey, isDebounceLimitKey, isSerialKey, type TaskId } from '@reeve/tasks';
import { NearlySortedQueue } from '../backlog/nearly-sorted-queue.ts';
import type { PendingTask } from '../backlog/pending-task.ts';
import type { BlockedTasks } from './blocked-tasks.ts';
import type { ConcurrencyGate } from './concurrency-gate.ts';
import type { Allowance, Gate } from './gate.ts';

/**
 * Decides which task of each `serial` key starts next: the first in commit order. A task that is delayed, or waits for a
 * retry, lets later ones pass until it is due. One that has kept another key meanwhile then goes first, because an older
 * task may be waiting for that key.
 */
export class SerialGate implements Gate {
  /** Entries are removed lazily, when they reach the top. */
  readonly #byKey = new Map<string, Heap<PendingTask>>();
  readonly #keepersByKey = new Map<string, Heap<PendingTask>>();
  /** Tasks whose spec is unread. Any of them may have a serial key, so they hold back serial tasks that arrived later. */
  readonly #unread = new NearlySortedQueue<PendingTask>((a, b) => a.arrivedAs < b.arrivedAs);
  readonly #unreadUntilDue = new TimerHeap<PendingTask>(isUnread);
  /** The keys whose first task waits for such reads, with its arrival number. */
  readonly #awaitingReads = new Map<string, number>();
  readonly #blocked: BlockedTasks;
  readonly #holders: ConcurrencyGate;
  readonly #findTask: (taskId: TaskId) => PendingTask | undefined;
  /** The arrival number of the first unread task, as of the last plan. */
  #readUpTo = 0;

  constructor(blocked: BlockedTasks, holders: ConcurrencyGate, findTask: (taskId: TaskId) => PendingTask | undefined) {
    this.#findTask = findTask;
    this.#blocked = blocked;
    this.#holders = holders;
  }

  /** Whether a serial task waits for the specs of other tasks to be read. */
  get awaitsReads(): boolean {
    return this.#awaitingReads.size > 0;
  }

  /** Adds a task that waits and is not delayed. */
  add(task: PendingTask): void {
    if (task.requirements === undefined) return this.#unread.push(task);
    for (const key of task.keys) {
      if (!isSerialKey(key)) continue;
      enqueue(this.#byKey, key, task);
      if (task.keptKeys.length > 0 && !task.keptKeys.includes(key)) enqueue(this.#keepersByKey, key, task);
    }
  }

  /** Adds a task whose spec is unread, but which is known not to be due before its `notBefore`. */
  addWhenDue(task: PendingTask): void {
    this.#unreadUntilDue.push(task, task.notBefore);
  }

  /** Handles a task that has stopped waiting or is delayed. */
  remove({ keys }: PendingTask): void {
    for (const key of keys) if (isSerialKey(key) && this.findNext(key) !== undefined) this.#blocked.open(key);
  }

  appliesTo(): boolean {
    return false;
  }

  wake(now: number): void {
    for (let task = this.#unreadUntilDue.takeDue(now); task !== undefined; task = this.#unreadUntilDue.takeDue(now))
      this.#unread.push(task);
    const firstUnread = this.#firstUnread();
    if (firstUnread === this.#readUpTo) return;
    this.#readUpTo = firstUnread;
    for (const [key, arrivedAs] of this.#awaitingReads) {
      if (arrivedAs >= firstUnread) continue;
      this.#awaitingReads.delete(key);
      this.#blocked.open(key);
    }
  }

  ofKey(task: PendingTask, key: string): Allowance | undefined {
    if (!isSerialKey(key) || task.keptKeys.includes(key)) return undefined;
    return { code: 'key_limited', name: key, room: this.#findRoom(task, key), cost: 1, isContended: false };
  }

  findNext(key: string): PendingTask | undefined {
    return findFirst(this.#keepersByKey, key, isKeeper) ?? findFirst(this.#byKey, key, isInLine);
  }

  #findRoom(task: PendingTask, key: string): number {
    if (this.findNext(key) !== task) return 0;
    const room = this.#findUnheldRoom(task, key);
    if (task.arrivedAs < this.#firstUnread() || this.#knowsDebouncedPredecessors(task, key)) return room;
    this.#awaitingReads.set(key, task.arrivedAs);
    return 0;
  }

  #findUnheldRoom({ debounceHash }: PendingTask, key: string): number {
    const isOwnKey = debounceHash !== undefined && key === debounceLimitKey(debounceHash);
    return isOwnKey ? this.#holders.roomOfDebounceKey(debounceHash) : this.#holders.roomOfKey(key);
  }

  /** Only the task that a debounced task names can be ahead of it unseen. `#findUnheldRoom` covers those with a retry record. */
  #knowsDebouncedPredecessors({ after }: PendingTask, key: string): boolean {
    if (after === undefined || !isDebounceLimitKey(key)) return false;
    const earlier = after === 'none' ? undefined : this.#findTask(after);
    return earlier === undefined || earlier.requirements !== undefined;
  }

  #firstUnread(): number {
    for (let first = this.#unread.peek(); first !== undefined; first = this.#unread.peek()) {
      if (isUnread(first)) return first.arrivedAs;
      this.#unread.pop();
    }
    return Number.POSITIVE_INFINITY;
  }
}

function isUnread({ requirements, stage }: PendingTask): boolean {
  return requirements === undefined && stage !== 'away';
}

function isInLine({ stage }: PendingTask): boolean {
  return stage !== 'away' && stage !== 'delayed' && stage !== 'suspended';
}

function isKeeper(task: PendingTask): boolean {
  return isInLine(task) && task.keptKeys.length > 0;
}

function enqueue(lines: Map<string, Heap<PendingTask>>, key: string, task: PendingTask): void {
  const tasks = lines.get(key) ?? new Heap(wasSubmittedFirst);
  lines.set(key, tasks);
  tasks.push(task);
}

function findFirst(
  lines: Map<string, Heap<PendingTask>>,
  key: string,
  belongs: (task: PendingTask) => boolean,
): PendingTask | undefined {
  const tasks = lines.get(key);
  for (let first = tasks?.peek(); first !== undefined; first = tasks?.peek()) {
    if (belongs(first)) return first;
    tasks?.pop();
  }
  lines.delete(key);
  return undefined;
}

/** Tasks of one transaction share a zxid. Some, such as those of schedules, have no position, but ordered ids. */
function wasSubmittedFirst(a: PendingTask, b: PendingTask): boolean {
  if (a.submission.zxid !== b.submission.zxid) return a.submission.zxid < b.submission.zxid;
  if (a.submission.position !== b.submission.position) return a.submission.position < b.submission.position;
  return a.taskId < b.taskId;
}
