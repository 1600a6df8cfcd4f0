import { Heap } from '@reeve/base';
import { isSerialKey, type TaskRequirements, toRequirements } from '@reeve/tasks';
import { NearlySortedQueue } from './nearly-sorted-queue.ts';
import { ParkedTasks } from './parked-tasks.ts';
import { isOlder, type PendingTask, type Stage, type StoredSpec } from './pending-task.ts';
import { ReadyQueue } from './ready-queue.ts';
import { SerialOrder } from './serial-order.ts';

export interface UnparkOptions {
  /** The number of startable tasks to release. */
  readonly countMax: number;
  /** Whether a queue is paused. */
  readonly isHeld: (queue: string) => boolean;
  readonly now: number;
}

const ENTERS_FROM: ReadonlySet<Stage> = new Set(['away', 'locked', 'reading', 'reserved']);

/** The waiting tasks, ordered for reading, for becoming due and for starting. */
export class TaskBacklog {
  /** Interned requirements, by their string key. */
  readonly #requirements = new Map<string, TaskRequirements>();
  readonly #readyQueues = new Map<TaskRequirements, ReadyQueue>();
  readonly #unread = new NearlySortedQueue<PendingTask>(isOlder);
  readonly #delayed = new Heap<Delay>((a, b) => a.until < b.until);
  /** Ready tasks blocked by a concurrency key. */
  readonly #parked = new ParkedTasks();
  readonly serialOrder = new SerialOrder();
  readonly #onQueue: (readyQueue: ReadyQueue) => void;
  #unreadCount = 0;
  #pausedHandlers: ReadonlySet<string> = new Set();

  /** @param onQueue called with each new ready queue, before a task enters it */
  constructor(onQueue: (readyQueue: ReadyQueue) => void) {
    this.#onQueue = onQueue;
  }

  readyQueues(): Iterable<ReadyQueue> {
    return this.#readyQueues.values();
  }

  /** Sets the paused handlers. */
  pauseHandlers(handlers: ReadonlySet<string>): void {
    this.#pausedHandlers = handlers;
    for (const readyQueue of this.#readyQueues.values()) readyQueue.isPaused = this.#isPaused(readyQueue.requirements);
  }

  /** Number of waiting tasks whose spec or retry record is unread. */
  get unread(): number {
    return this.#unreadCount;
  }

  /** When the next delayed task is due, if there is one. */
  get dueAt(): number | undefined {
    return this.#firstDelayed()?.until;
  }

  /** Adds a waiting task, unless it is in the backlog already. */
  enter(task: PendingTask, now: number): void {
    if (!ENTERS_FROM.has(task.stage)) return;
    if (task.requirements === undefined || task.retryUnread) return this.#enterUnread(task);
    const readyQueue = this.#findQueue(task);
    if (task.notBefore <= now) {
      this.serialOrder.add(task);
      return readyQueue?.add(task);
    }
    task.stage = 'delayed';
    this.serialOrder.remove(task);
    if (readyQueue !== undefined) readyQueue.delayed += 1;
    this.#delayed.push({ task, until: task.notBefore });
  }

  /** Holds back a task that is not in the backlog. It keeps its position in its serial keys. */
  lock(task: PendingTask): void {
    task.stage = 'locked';
    this.serialOrder.add(task);
  }

  /** Removes a task that no longer waits. */
  leave(task: PendingTask): void {
    if (task.stage === 'unread') this.#unreadCount -= 1;
    const readyQueue = this.#findQueue(task);
    if (task.stage === 'ready') readyQueue?.drop(task);
    if (task.stage === 'delayed' && readyQueue !== undefined) readyQueue.delayed -= 1;
    if (task.stage === 'parked' && readyQueue !== undefined) readyQueue.parked -= 1;
    task.stage = 'away';
    this.serialOrder.remove(task);
  }

  /** The keys that may have parked tasks. */
  get parkedKeys(): Iterable<string> {
    return [...this.#parked.keys, ...this.serialOrder.keys()];
  }

  /** Parks a task taken from its ready queue until `key` has capacity. */
  park(task: PendingTask, key: string): void {
    task.stage = 'parked';
    task.parkedUnder = key;
    if (!isSerialKey(key)) this.#parked.add(task, key);
    const readyQueue = this.#findQueue(task);
    if (readyQueue !== undefined) readyQueue.parked += 1;
  }

  /** Returns the first tasks parked under `key` to their ready queues. */
  unpark(key: string, { countMax, isHeld, now }: UnparkOptions): void {
    if (isSerialKey(key)) return this.serialOrder.recheck(key);
    const canStart = (task: PendingTask) => {
      const readyQueue = this.#findQueue(task);
      return readyQueue?.isServed === true && !isHeld(readyQueue.requirements.queue);
    };
    for (const task of this.#parked.take(key, countMax, canStart)) this.#resume(task, now);
  }

  /** Returns the serial tasks that are next for their key to their ready queues. */
  unparkSerial(hasRoom: (key: string) => boolean, now: number): void {
    for (const task of this.serialOrder.takeNext(hasRoom)) this.#resume(task, now);
  }

  #resume(task: PendingTask, now: number): void {
    const readyQueue = this.#findQueue(task);
    if (readyQueue !== undefined) readyQueue.parked -= 1;
    task.stage = 'away';
    this.enter(task, now);
  }

  /** Takes the oldest unread tasks. They stay in the `reading` stage until `enter` or `leave`. */
  takeUnread(countMax: number): readonly PendingTask[] {
    const taken: PendingTask[] = [];
    while (taken.length < countMax) {
      const task = this.#unread.pop();
      if (task === undefined) break;
      if (task.stage !== 'unread') continue;
      task.beginReading();
      this.#unreadCount -= 1;
      taken.push(task);
    }
    return taken;
  }

  learnSpec(task: PendingTask, spec: StoredSpec): void {
    if (task.requirements !== undefined) return;
    const readyQueue = this.#ensureQueue(toRequirements(spec.value));
    readyQueue.members += 1;
    task.learnSpec(spec, readyQueue.requirements);
  }

  /** Moves the delayed tasks that are due to their ready queues. */
  wake(now: number): void {
    for (let first = this.#firstDelayed(); first !== undefined; first = this.#firstDelayed()) {
      if (first.until > now) return;
      this.#delayed.pop();
      const readyQueue = this.#findQueue(first.task);
      if (readyQueue === undefined) continue;
      readyQueue.delayed -= 1;
      readyQueue.add(first.task);
      this.serialOrder.add(first.task);
    }
  }

  /** Drops a finished or deleted task. */
  forget(task: PendingTask): void {
    this.leave(task);
    const readyQueue = this.#findQueue(task);
    if (readyQueue === undefined) return;
    task.requirements = undefined;
    readyQueue.members -= 1;
    if (readyQueue.members > 0) return;
    this.#readyQueues.delete(readyQueue.requirements);
    this.#requirements.delete(requirementsKey(readyQueue.requirements));
  }

  #isPaused({ handler }: TaskRequirements): boolean {
    return handler !== undefined && this.#pausedHandlers.has(handler);
  }

  #enterUnread(task: PendingTask): void {
    task.stage = 'unread';
    this.#unreadCount += 1;
    this.#unread.push(task);
    this.serialOrder.add(task);
  }

  #firstDelayed(): Delay | undefined {
    for (;;) {
      const first = this.#delayed.peek();
      if (first === undefined || isCurrent(first)) return first;
      this.#delayed.pop();
    }
  }

  #findQueue({ requirements }: PendingTask): ReadyQueue | undefined {
    return requirements === undefined ? undefined : this.#readyQueues.get(requirements);
  }

  #ensureQueue(requirements: TaskRequirements): ReadyQueue {
    const key = requirementsKey(requirements);
    const known = this.#requirements.get(key);
    if (known !== undefined) return this.#readyQueues.get(known) as ReadyQueue;
    const readyQueue = new ReadyQueue(requirements);
    readyQueue.isPaused = this.#isPaused(requirements);
    this.#requirements.set(key, requirements);
    this.#readyQueues.set(requirements, readyQueue);
    this.#onQueue(readyQueue);
    return readyQueue;
  }
}

/** An entry in the delay heap. It is stale if the task has since left or was delayed again. */
type Delay = { readonly task: PendingTask; readonly until: number };

function isCurrent({ task, until }: Delay): boolean {
  return task.stage === 'delayed' && task.notBefore === until;
}

function requirementsKey({ queue, repeat, prefetch, handler, on, memoryMb }: TaskRequirements): string {
  const key = `${queue} ${repeat} ${prefetch} ${handler ?? ''}`;
  return on === undefined && memoryMb === undefined ? key : `${JSON.stringify([on, memoryMb])} ${key}`;
}
