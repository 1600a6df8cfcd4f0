import {
  debounceLimitKey,
  findKeyLimit,
  isSerialKey,
  type KeyLimits,
  type RecordResult,
  type TaskId,
  type TaskRequirements,
  type UniqueRecord,
} from '@reeve/tasks';
import type { PendingTask } from '../backlog/pending-task.ts';
import type { TaskView } from '../cluster/task-view.ts';
import type { BlockedTasks } from './blocked-tasks.ts';
import { DebounceRunners } from './debounce-runners.ts';
import { type Allowance, type Gate, NONE } from './gate.ts';
import type { Reservations } from './reservations.ts';

/** The concurrency limit of each queue. A queue without an entry is unlimited. */
export type QueueLimits = ReadonlyMap<string, number>;

/** At most this many batches of unknown tasks are read at a time. */
const READS_IN_FLIGHT = 4;

export interface ConcurrencyGateOptions {
  readonly blocked: BlockedTasks;
  readonly reservations: Reservations;
  readonly findView: (taskId: TaskId) => TaskView | undefined;
}

/**
 * Enforces concurrency limits. It counts the assigned and reserved tasks per queue and per key, and the waiting tasks per key
 * that they keep. Steps count towards their keys like tasks. It is idle until a queue has a limit or a task has keys.
 */
export class ConcurrencyGate implements Gate {
  readonly #options: ConcurrencyGateOptions;
  #queueLimits: QueueLimits = new Map();
  #keyLimits: KeyLimits = new Map();
  #hasSeenKeys = false;
  /** The queue and keys that each task counts towards. They cannot collide: keys contain a colon, and queues do not. */
  readonly #counted = new Map<TaskView, readonly string[]>();
  /** The keys that the steps of each task count towards, once for each step. */
  readonly #countedSteps = new Map<TaskId, readonly string[]>();
  readonly #loads = new Map<string, number>();
  /** Tasks, usually from an earlier term, that may count towards a limit and whose spec is not known yet. */
  readonly #unknown = new Set<TaskView>();
  /** Such tasks whose spec is being read. */
  readonly #reading = new Set<TaskView>();
  /** Those of both sets that are waiting, and so count towards no queue. */
  readonly #unknownWaiting = new Set<TaskView>();
  /** Those of both sets that a debounced task waits for, with its key. They are read first. */
  readonly #awaited = new Map<TaskView, string>();
  readonly #runners = new DebounceRunners();
  /** The tasks that only wait for the blob store, with their workers. They hold their keys, and no room in their queues. */
  readonly #awaitingStore = new Map<TaskId, string>();

  constructor(options: ConcurrencyGateOptions) {
    this.#options = options;
  }

  /** Whether a queue has a limit or a task has keys. */
  get isCounting(): boolean {
    return this.#queueLimits.size > 0 || this.#hasSeenKeys;
  }

  /** Sets the queue limits. `tasks` are all tasks, and are scanned if counting starts now. */
  limitQueues(limits: QueueLimits, tasks: Iterable<TaskView>): void {
    const wasCounting = this.isCounting;
    this.#queueLimits = limits;
    this.#options.blocked.openAllQueues();
    if (!this.isCounting) this.#clear();
    else if (!wasCounting) this.#countAll(tasks);
  }

  /** Sets the key limits. */
  limitKeys(limits: KeyLimits): void {
    this.#keyLimits = limits;
    this.#options.blocked.openAllKeys();
  }

  /** Starts counting when the first task with keys is seen. */
  keysSeen(tasks: Iterable<TaskView>): void {
    if (this.#hasSeenKeys) return;
    this.#hasSeenKeys = true;
    this.#countAll(tasks);
  }

  /** Replaces the tasks of a worker that wait for the blob store. */
  setAwaitingStore(workerId: string, taskIds: readonly TaskId[] = NONE): void {
    const before = [...this.#awaitingStore].flatMap(([taskId, owner]) => (owner === workerId ? [taskId] : []));
    for (const taskId of before) this.#awaitingStore.delete(taskId);
    for (const taskId of taskIds) this.#awaitingStore.set(taskId, workerId);
    for (const taskId of [...before, ...taskIds]) {
      const view = this.#options.findView(taskId);
      if (view !== undefined) this.update(view);
    }
  }

  /** Updates the counts after a task or its reservation changed. */
  update(view: TaskView): void {
    if (!this.isCounting) return;
    // Forget the blob store wait once the task is unassigned. It may be assigned again and start before its worker has
    // updated its record.
    if (view.phase !== 'assigned' && this.#awaitingStore.size > 0) this.#awaitingStore.delete(view.taskId);
    const task = view.pending;
    const isTaken = view.phase === 'assigned' || task?.stage === 'reserved';
    const mayKeepKeys = this.#hasSeenKeys && view.retried && view.phase === 'waiting';
    if ((!isTaken && !mayKeepKeys) || task?.isPassenger) return this.#count(view, undefined);
    if (task?.requirements !== undefined) {
      const kept = task.keptKeys.length > 0 ? task.keptKeys : undefined;
      if (!isTaken) return this.#count(view, kept);
      const awaitsStore = view.workerId !== undefined && this.#awaitingStore.get(view.taskId) === view.workerId;
      return this.#count(view, awaitsStore ? task.keys : listNames(task.requirements, task.keys));
    }
    // A task whose spec is read again keeps its counts meanwhile.
    if (this.#counted.has(view) || task?.isUnlimited === true) return;
    if (!this.#reading.has(view)) this.#unknown.add(view);
    if (isTaken) this.#unknownWaiting.delete(view);
    else this.#unknownWaiting.add(view);
  }

  /** Replaces the keys that the steps of a task use. */
  countSteps(taskId: TaskId, keys: readonly string[]): void {
    const before = this.#countedSteps.get(taskId) ?? NONE;
    if (keys.length === 0) this.#countedSteps.delete(taskId);
    else this.#countedSteps.set(taskId, keys);
    const changes = new Map<string, number>();
    for (const key of before) changes.set(key, (changes.get(key) ?? 0) - 1);
    for (const key of keys) changes.set(key, (changes.get(key) ?? 0) + 1);
    for (const [key, change] of changes) {
      this.#addLoad(key, change);
      if (change < 0) this.#options.blocked.open(key);
    }
  }

  /** Returns the remaining capacity of a key; infinite without a limit. */
  roomOfKey(key: string): number {
    const limit = findKeyLimit(key, this.#keyLimits);
    return limit === undefined ? Number.POSITIVE_INFINITY : this.#room(key, limit - this.#unknowns);
  }

  /** Like `roomOfKey`, but only the unknown tasks that the record of the debounce key names count against it. */
  roomOfDebounceKey(hash: string): number {
    const key = debounceLimitKey(hash);
    const runners = this.#unknowns === 0 ? NONE : this.#runners.find(hash);
    if (runners === 'any') return 0;
    for (const taskId of runners) {
      const view = this.#options.findView(taskId);
      if (view === undefined || !(this.#unknown.has(view) || this.#reading.has(view))) continue;
      this.#awaited.set(view, key);
      return 0;
    }
    return this.#room(key, 1);
  }

  /** Takes the hashes of the debounce keys that tasks wait for. Call `learnKey` for each once its record is read. */
  takeUnreadKeys(countMax: number): readonly string[] {
    return this.#runners.takeUnread(countMax);
  }

  learnKey(hash: string, record: RecordResult<UniqueRecord>): void {
    this.#runners.learn(hash, record);
    this.#options.blocked.open(debounceLimitKey(hash));
  }

  /** Whether `holder` counts towards a full queue or key that the task needs. */
  holdsBack(holder: TaskId, { requirements, keys }: PendingTask): boolean {
    const view = this.#options.findView(holder);
    const isFull = (name: string) =>
      name === requirements?.queue
        ? this.#room(name, this.#queueLimits.get(name) ?? Infinity) === 0
        : keys.includes(name) && this.roomOfKey(name) === 0;
    return view !== undefined && this.#counted.get(view)?.some(isFull) === true;
  }

  /** Whether such tasks count towards a limit of their queue. */
  isQueueLimited({ queue, isWorkflow }: TaskRequirements): boolean {
    return this.#queueLimits.size > 0 && isWorkflow !== true && this.#queueLimits.has(queue);
  }

  appliesTo({ queue }: TaskRequirements): boolean {
    return this.#queueLimits.has(queue);
  }

  ofQueue(head: PendingTask): readonly Allowance[] {
    const { queue, isWorkflow } = head.requirements as TaskRequirements;
    const limit = this.#queueLimits.size === 0 ? undefined : this.#queueLimits.get(queue);
    if (limit === undefined) return NONE;
    // A task with an unknown queue counts against all of them, so that no limit is exceeded.
    const room = this.#room(queue, limit - this.#unknowns + this.#unknownWaiting.size);
    // A workflow needs room in its queue, but uses none.
    return isWorkflow && room > 0 ? NONE : [this.#toAllowance(head, { kind: 'queue', name: queue }, room)];
  }

  /** A key that the task has kept is counted already. `SerialGate` applies the count of a serial key. */
  ofKey(task: PendingTask, key: string): Allowance | undefined {
    if (isSerialKey(key) || task.keptKeys.includes(key)) return undefined;
    const room = this.roomOfKey(key);
    return room === Number.POSITIVE_INFINITY ? undefined : this.#toAllowance(task, { kind: 'key', name: key }, room);
  }

  take({ taskId }: PendingTask): readonly never[] {
    if (this.isCounting) this.update(this.#options.findView(taskId) as TaskView);
    return NONE;
  }

  /** Takes tasks whose spec is unknown. Call `learned` for each once its spec is read. */
  takeUnknown(countMax: number): readonly TaskView[] {
    const taken: TaskView[] = [];
    if (this.#unknown.size === 0 || this.#reading.size >= READS_IN_FLIGHT * countMax) return taken;
    for (const views of [this.#awaited.keys(), this.#unknown]) {
      for (const view of views) {
        if (taken.length === countMax) break;
        if (!this.#unknown.delete(view)) continue;
        taken.push(view);
        this.#reading.add(view);
      }
    }
    return taken;
  }

  /** Counts a task after its spec was read. An unreadable task counts towards nothing. */
  learned(view: TaskView): void {
    if (!this.#reading.has(view)) return;
    if (view.pending?.requirements === undefined) this.#count(view, []);
    else this.update(view);
  }

  get #unknowns(): number {
    return this.#unknown.size + this.#reading.size;
  }

  #toAllowance(task: PendingTask, limit: { kind: 'queue' | 'key'; name: string }, free: number): Allowance {
    const { reservations } = this.#options;
    const reserved = free === 0 ? 0 : reservations.countSlots(task, limit, this);
    const code = limit.kind === 'key' ? 'key_limited' : 'queue_limited';
    const allowance: Allowance = { code, name: limit.name, room: free - reserved, cost: 1, isContended: true };
    return reserved === 0 ? allowance : { ...allowance, ...reservations.toWait(task, limit) };
  }

  #room(name: string, limit: number): number {
    return Math.max(0, limit - (this.#loads.get(name) ?? 0));
  }

  #countAll(tasks: Iterable<TaskView>): void {
    for (const view of tasks) this.update(view);
  }

  /** Replaces what a task counts towards. */
  #count(view: TaskView, names: readonly string[] | undefined): void {
    if (this.#unknown.delete(view) || this.#reading.delete(view)) {
      this.#unknownWaiting.delete(view);
      const awaitedKey = this.#awaited.get(view);
      if (this.#awaited.delete(view)) this.#options.blocked.open(awaitedKey as string);
      this.#options.blocked.openAllQueues();
      if (this.#unknowns === 0) {
        this.#runners.clear();
        this.#options.blocked.openAllKeys();
      }
    }
    for (const name of this.#counted.get(view) ?? NONE) {
      this.#addLoad(name, -1);
      if (names?.includes(name) !== true) this.#options.blocked.open(name);
    }
    if (names === undefined) this.#counted.delete(view);
    else this.#counted.set(view, names);
    for (const name of names ?? NONE) this.#addLoad(name, 1);
  }

  #addLoad(name: string, change: number): void {
    const load = (this.#loads.get(name) ?? 0) + change;
    if (load > 0) this.#loads.set(name, load);
    else this.#loads.delete(name);
  }

  #clear(): void {
    this.#counted.clear();
    this.#loads.clear();
    this.#unknown.clear();
    this.#reading.clear();
    this.#unknownWaiting.clear();
    this.#awaited.clear();
  }
}

/** A workflow does not count against its queue's limit, or it could deadlock with its own steps in that queue. */
function listNames({ queue, isWorkflow }: TaskRequirements, keys: readonly string[]): readonly string[] {
  return isWorkflow ? keys : [queue, ...keys];
}
