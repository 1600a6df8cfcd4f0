import { isSerialKey, type TaskRequirements, toRequirements } from '@reeve/tasks';
import { FairShares } from '../fairness/fair-shares.ts';
import { ParkedTasks } from './parked-tasks.ts';
import type { PendingTask, Stage, StoredSpec } from './pending-task.ts';
import { ReadyQueue } from './ready-queue.ts';
import { SerialOrder } from './serial-order.ts';
import { ThrottledTasks } from './throttled-tasks.ts';
import { TimerHeap } from './timer-heap.ts';
import { type ReadPace, UnreadTasks } from './unread-tasks.ts';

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
  readonly #unread = new UnreadTasks();
  readonly #delayed = new TimerHeap<PendingTask>(isDelayedUntil);
  /** Ready tasks blocked by a concurrency key. */
  readonly #parked = new ParkedTasks();
  readonly throttled = new ThrottledTasks();
  readonly serialOrder = new SerialOrder();
  readonly shares = new FairShares();
  readonly #onQueue: (readyQueue: ReadyQueue) => void;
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
    return this.#unread.count;
  }

  /** When the next delayed task is due, if there is one. */
  get dueAt(): number | undefined {
    return this.#delayed.dueAt;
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
    this.#delayed.push(task, task.notBefore);
  }

  /** Holds back a task that is not in the backlog. It keeps its position in its serial keys. */
  lock(task: PendingTask): void {
    task.stage = 'locked';
    this.serialOrder.add(task);
  }

  /** Removes a task that no longer waits. */
  leave(task: PendingTask): void {
    if (task.stage === 'unread') this.#unread.drop(task);
    const readyQueue = this.#findQueue(task);
    if (task.stage === 'ready') readyQueue?.drop(task);
    if (task.stage === 'delayed' && readyQueue !== undefined) readyQueue.delayed -= 1;
    if (task.stage === 'parked' && readyQueue !== undefined) readyQueue.parked -= 1;
    const slowKey = task.stage === 'parked' ? this.throttled.remove(task) : undefined;
    // The task behind it may cost less.
    if (slowKey !== undefined) this.throttled.checkBy(slowKey, 0);
    if (task.stage === 'parked' && task.parkedUnder !== undefined) this.#parked.remove(task, task.parkedUnder);
    task.stage = 'away';
    this.serialOrder.remove(task);
  }

  /** The keys that may have parked tasks. */
  get parkedKeys(): Iterable<string> {
    return [...this.#parked.keys, ...this.serialOrder.keys()];
  }

  /** Returns the task that is next for a concurrency key. */
  firstParked(key: string): PendingTask | undefined {
    return this.#parked.first(key);
  }

  /** Parks a task taken from its ready queue until `key` has capacity. */
  park(task: PendingTask, key: string): void {
    task.stage = 'parked';
    task.parkedUnder = key;
    if (!isSerialKey(key)) this.#parked.add(task, key);
    const readyQueue = this.#findQueue(task);
    if (readyQueue !== undefined) readyQueue.parked += 1;
  }

  /** Parks a task taken from its ready queue until the rate limit or hold of `key` lets it pass. */
  throttle(task: PendingTask, key: string): void {
    task.stage = 'parked';
    this.throttled.add(task, key);
    const readyQueue = this.#findQueue(task);
    if (readyQueue !== undefined) readyQueue.parked += 1;
  }

  /** Whether a worker will eventually take the task. */
  canStart(task: PendingTask, isHeld: UnparkOptions['isHeld']): boolean {
    const readyQueue = this.#findQueue(task);
    return readyQueue?.isServed === true && !isHeld(readyQueue.requirements.queue);
  }

  /** Returns the first tasks parked under `key` to their ready queues. */
  unpark(key: string, { countMax, isHeld, now }: UnparkOptions): void {
    if (isSerialKey(key)) return this.serialOrder.recheck(key);
    const canStart = (task: PendingTask) => this.canStart(task, isHeld);
    for (const task of this.#parked.take(key, countMax, canStart)) this.resume(task, now);
  }

  /** Returns the serial tasks that are next for their key to their ready queues. */
  unparkSerial(hasRoom: (key: string) => boolean, now: number): void {
    for (const task of this.serialOrder.takeNext(hasRoom)) this.resume(task, now);
  }

  /** Returns a parked task to its ready queue. */
  resume(task: PendingTask, now: number): void {
    const readyQueue = this.#findQueue(task);
    if (readyQueue !== undefined) readyQueue.parked -= 1;
    task.stage = 'away';
    this.enter(task, now);
  }

  /** Takes the next tasks to read. They stay in the `reading` stage until `enter` or `leave`. */
  takeUnread(countMax: number, pace: ReadPace): readonly PendingTask[] {
    return this.#unread.take(countMax, pace);
  }

  learnSpec(task: PendingTask, spec: StoredSpec): void {
    if (task.requirements !== undefined) return;
    const readyQueue = this.#ensureQueue(spec.requirements ?? toRequirements(spec.value));
    readyQueue.members += 1;
    task.learnSpec(spec, readyQueue.requirements);
    this.shares.enrol(task, spec.value);
  }

  /** Moves the delayed tasks that are due to their ready queues. */
  wake(now: number): void {
    for (let task = this.#delayed.takeDue(now); task !== undefined; task = this.#delayed.takeDue(now)) {
      const readyQueue = this.#findQueue(task);
      if (readyQueue === undefined) continue;
      readyQueue.delayed -= 1;
      readyQueue.add(task);
      this.serialOrder.add(task);
    }
  }

  /** Drops a finished or deleted task. */
  forget(task: PendingTask): void {
    this.leave(task);
    const readyQueue = this.#findQueue(task);
    if (readyQueue === undefined) return;
    this.shares.forget(task);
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
    this.#unread.add(task);
    this.serialOrder.add(task);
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

/** False if the task has since left or was delayed again. */
function isDelayedUntil(task: PendingTask, until: number): boolean {
  return task.stage === 'delayed' && task.notBefore === until;
}

function requirementsKey({ queue, repeat, prefetch, handler, on, memoryMb, needs, feature }: TaskRequirements): string {
  const key = `${queue} ${repeat} ${prefetch} ${handler ?? ''}`;
  return (on ?? memoryMb ?? needs ?? feature) === undefined
    ? key
    : `${JSON.stringify([on, memoryMb, needs, feature])} ${key}`;
}
