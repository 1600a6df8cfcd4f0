import { Heap } from '@reeve/base';
import { type Assignment, isSerialKey, type TaskId } from '@reeve/tasks';
import { goesFirst, type PendingTask } from '../backlog/pending-task.ts';
import type { ReadyQueue } from '../backlog/ready-queue.ts';
import type { PrefetchLimits, WorkerLoad } from './worker-load.ts';

/** The limits of one plan. */
export interface PlanLimits {
  readonly decisionsMax: number;
  readonly prefetch: PrefetchLimits;
}

/** A task and the worker that is to run it. */
export interface Decision {
  readonly taskId: TaskId;
  readonly workerId: string;
  readonly assignment: Assignment;
  /** The hash of its deduplication key, if that key still marks the task as never assigned. */
  readonly unstarted?: string;
  /** Set if it may be assigned in a batch, which records only its id. */
  readonly batch?: 'possible';
}

/** The inputs of a plan: the ready queues, the live workers and the concurrency limits. */
export interface PlacementInput {
  readonly readyQueues: Iterable<ReadyQueue>;
  readonly workers: Iterable<WorkerLoad>;
  /** The remaining capacity of each limited queue. Other queues are limited only by worker slots. */
  readonly rooms: ReadonlyMap<string, number>;
  /** Returns the remaining capacity of a key. */
  readonly roomOfKey: (key: string) => number;
  /** Whether the task is next for one of its serial keys. */
  readonly isNext: (task: PendingTask, key: string) => boolean;
}

/** A ready task that is blocked by a concurrency key. */
interface Parked {
  readonly task: PendingTask;
  readonly key: string;
}

/** A plan's decisions, and whether workers have capacity left that no ready task can use. */
export interface Plan {
  readonly decisions: readonly Decision[];
  /** Removed from their queues, so that the tasks behind them can proceed. */
  readonly parked: readonly Parked[];
  readonly room: 'none' | 'left';
}

/**
 * Assigns ready tasks to workers. It repeatedly gives the first task that some worker has room for to the worker with
 * the fewest tasks per slot. A queue at its limit waits, while a task blocked by a key lets others pass. Removes the
 * tasks from their queues and reserves capacity for them. Deterministic.
 */
export function plan(input: PlacementInput, limits: PlanLimits, now: number): Plan {
  const room = totalRoom(input.workers, limits, now);
  const readyQueues = [...input.readyQueues];
  const needSlots = readyQueues.every(({ ready, requirements }) => ready === 0 || requirements.prefetch !== 'no_slot');
  if (room === 0 && needSlots) return { decisions: [], parked: [], room: 'none' };
  const rooms = new Map(input.rooms);
  const keys = new KeyRooms(input);
  const parked: Parked[] = [];
  const open = openQueues(readyQueues);
  const decisions: Decision[] = [];
  while (decisions.length < limits.decisionsMax) {
    const first = open.peek();
    if (first === undefined) break;
    const { queue, prefetch } = first.readyQueue.requirements;
    const left = rooms.get(queue);
    const load = left === 0 ? undefined : first.leastLoaded.next();
    const key = load === undefined ? undefined : keys.findBlocking(first.head);
    if (load === undefined) open.pop();
    else if (key !== undefined) {
      parked.push({ task: first.readyQueue.take() as PendingTask, key });
      reorder(open, first);
    } else {
      keys.take(first.head);
      decisions.push(reserve(first.readyQueue, load));
      if (left !== undefined && prefetch !== 'no_slot') rooms.set(queue, left - 1);
      reorder(open, first);
    }
  }
  return { decisions, parked, room: decisions.length < Math.min(room, limits.decisionsMax) ? 'left' : 'none' };
}

/** Tracks the remaining capacity of each key during one plan. */
class KeyRooms {
  readonly #input: PlacementInput;
  readonly #left = new Map<string, number>();

  constructor(input: PlacementInput) {
    this.#input = input;
  }

  /** Returns the first key that blocks the task. */
  findBlocking(task: PendingTask): string | undefined {
    if (task.keys.length === 0) return undefined;
    return task.keys.find((key) => this.#remaining(key) <= 0 || (isSerialKey(key) && !this.#input.isNext(task, key)));
  }

  take({ keys }: PendingTask): void {
    for (const key of keys) this.#left.set(key, this.#remaining(key) - 1);
  }

  #remaining(key: string): number {
    return this.#left.get(key) ?? this.#input.roomOfKey(key);
  }
}

function totalRoom(workers: Iterable<WorkerLoad>, limits: PlanLimits, now: number): number {
  let room = 0;
  for (const load of workers) {
    load.updatePrefetch(now, limits.prefetch);
    room += load.room('allowed');
  }
  return room;
}

type OpenQueue = { readonly readyQueue: ReadyQueue; readonly leastLoaded: LeastLoaded; head: PendingTask };

function openQueues(readyQueues: Iterable<ReadyQueue>): Heap<OpenQueue> {
  const open = new Heap<OpenQueue>((a, b) => goesFirst(a.head, b.head));
  for (const readyQueue of readyQueues) {
    if (readyQueue.ready === 0 || readyQueue.workers.length === 0 || readyQueue.isPaused) continue;
    const head = readyQueue.peek();
    if (head !== undefined) open.push({ readyQueue, leastLoaded: new LeastLoaded(readyQueue), head });
  }
  return open;
}

function reserve(readyQueue: ReadyQueue, load: WorkerLoad): Decision {
  const task = readyQueue.take() as PendingTask;
  task.stage = 'reserved';
  task.reservedFor = load;
  load.reserve();
  const { taskId, unstarted } = task;
  const assignment = assignmentFor(task, load);
  const decision: { -readonly [K in keyof Decision]: Decision[K] } = {
    taskId,
    workerId: load.worker.workerId,
    assignment,
  };
  if (unstarted !== undefined) decision.unstarted = unstarted;
  if (task.isUntried && assignment.repeat === 'repeatable' && load.record.takes === 'batches')
    decision.batch = 'possible';
  return decision;
}

/** An at-most-once task that never started may still be reassigned, so its worker must announce the start. */
function assignmentFor({ assignment }: PendingTask, { record }: WorkerLoad): Assignment {
  const isAnnounced = assignment.repeat === 'once' && record.announces === 'starts';
  return isAnnounced ? { ...assignment, started: 'not_yet' } : assignment;
}

/** Restores the heap order after the top queue's head was taken. */
function reorder(open: Heap<OpenQueue>, first: OpenQueue): void {
  const head = first.readyQueue.peek();
  if (head === undefined) {
    open.pop();
    return;
  }
  first.head = head;
  open.settleFirst();
}

type Rank = { readonly load: WorkerLoad; tasksPerSlot: number; lastGiven: number };

/** The workers of a ready queue, least loaded first. A rank is refreshed lazily when it reaches the top. */
class LeastLoaded {
  readonly #readyQueue: ReadyQueue;
  #ranks: Heap<Rank> | undefined;

  constructor(readyQueue: ReadyQueue) {
    this.#readyQueue = readyQueue;
  }

  /** Returns the worker for the next task, or undefined if all are full. */
  next(): WorkerLoad | undefined {
    this.#ranks ??= ranked(this.#readyQueue.workers);
    for (;;) {
      const first = this.#ranks.peek();
      if (first === undefined) return undefined;
      if (first.load.room(this.#readyQueue.requirements.prefetch) === 0) this.#ranks.pop();
      else if (isCurrent(first)) return first.load;
      else {
        first.tasksPerSlot = first.load.tasksPerSlot;
        first.lastGiven = first.load.lastGiven;
        this.#ranks.settleFirst();
      }
    }
  }
}

function ranked(workers: readonly WorkerLoad[]): Heap<Rank> {
  const ranks = new Heap<Rank>(isLighter);
  for (const load of workers) ranks.push({ load, tasksPerSlot: load.tasksPerSlot, lastGiven: load.lastGiven });
  return ranks;
}

function isCurrent({ load, tasksPerSlot, lastGiven }: Rank): boolean {
  return load.tasksPerSlot === tasksPerSlot && load.lastGiven === lastGiven;
}

function isLighter(a: Rank, b: Rank): boolean {
  return a.tasksPerSlot === b.tasksPerSlot ? a.lastGiven < b.lastGiven : a.tasksPerSlot < b.tasksPerSlot;
}
