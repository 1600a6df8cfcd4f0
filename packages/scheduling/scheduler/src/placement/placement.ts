import { Heap } from '@reeve/base';
import type { Assignment, TaskId } from '@reeve/tasks';
import { isSerialKey } from '@reeve/tasks';
import type { PendingTask } from '../backlog/pending-task.ts';
import { goesFirst } from '../backlog/pending-task.ts';
import type { ReadyQueue } from '../backlog/ready-queue.ts';
import type { PrefetchLimits, WorkerLoad } from './worker-load.ts';

/** How much one plan decides. */
export interface PlanLimits {
  readonly decisionsMax: number;
  readonly prefetch: PrefetchLimits;
}

/** A task and the worker that is to run it. */
export interface Decision {
  readonly taskId: TaskId;
  readonly workerId: string;
  readonly assignment: Assignment;
  /** The hash of its unique key, where the task is marked as given to nobody yet. */
  readonly unstarted?: string;
  /** Whether it may be given in a batch: nothing has to be known of it but its id. */
  readonly batch?: 'possible';
}

/** What a plan is made of: the ready queues, the living workers, and the limits of queues. */
export interface PlacementInput {
  readonly readyQueues: Iterable<ReadyQueue>;
  readonly workers: Iterable<WorkerLoad>;
  /** How many more tasks of a queue may be assigned; of any other queue, as many as workers have room for. */
  readonly rooms: ReadonlyMap<string, number>;
  /** How many more tasks with a key may be assigned. */
  readonly roomOfKey: (key: string) => number;
  /** Whether it is the task's turn on one of its serial keys. */
  readonly isNext: (task: PendingTask, key: string) => boolean;
}

/** A ready task that cannot start: one of its keys is full. */
interface Parked {
  readonly task: PendingTask;
  readonly key: string;
}

/** What a plan decided, and whether workers have room that no ready task suits. */
export interface Plan {
  readonly decisions: readonly Decision[];
  /** Taken out of their queues, so that those behind them go on. */
  readonly parked: readonly Parked[];
  readonly room: 'none' | 'left';
}

/**
 * Gives ready tasks to workers: of all tasks that some worker has room for, the one that goes first, to the worker with
 * the fewest tasks by slot. A queue that has reached its limit waits; a task with a full key lets others pass. Takes the tasks out of their queues and reserves
 * room for them. The same input gives the same plan.
 */
export function plan(input: PlacementInput, limits: PlanLimits, now: number): Plan {
  const room = roomOf(input.workers, limits, now);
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
    const key = load === undefined ? undefined : keys.fullOf(first.head);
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

/** What is left of each key while a plan is made. */
class KeyRooms {
  readonly #input: PlacementInput;
  readonly #left = new Map<string, number>();

  constructor(input: PlacementInput) {
    this.#input = input;
  }

  /** The first key that keeps the task from starting. */
  fullOf(task: PendingTask): string | undefined {
    if (task.keys.length === 0) return undefined;
    return task.keys.find((key) => this.#leftOf(key) <= 0 || (isSerialKey(key) && !this.#input.isNext(task, key)));
  }

  take({ keys }: PendingTask): void {
    for (const key of keys) this.#left.set(key, this.#leftOf(key) - 1);
  }

  #leftOf(key: string): number {
    return this.#left.get(key) ?? this.#input.roomOfKey(key);
  }
}

function roomOf(workers: Iterable<WorkerLoad>, limits: PlanLimits, now: number): number {
  let room = 0;
  for (const load of workers) {
    load.look(now, limits.prefetch);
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
  const decision = { taskId, workerId: load.worker.workerId, assignment: assignmentFor(task, load) };
  if (unstarted !== undefined) return { ...decision, unstarted };
  const isPlain = task.isUntried && decision.assignment.repeat === 'repeatable';
  return isPlain && load.record.takes === 'batches' ? { ...decision, batch: 'possible' } : decision;
}

/** What may run once and never began may still run elsewhere: for such a task the worker announces the start. */
function assignmentFor({ assignment }: PendingTask, { record }: WorkerLoad): Assignment {
  const isAnnounced = assignment.repeat === 'once' && record.announces === 'starts';
  return isAnnounced ? { ...assignment, started: 'not_yet' } : assignment;
}

/** The queue at the top has given its head away. */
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

/** The workers of a ready queue, the least loaded first. Ranks are brought up to date when they come to the top. */
class LeastLoaded {
  readonly #readyQueue: ReadyQueue;
  #ranks: Heap<Rank> | undefined;

  constructor(readyQueue: ReadyQueue) {
    this.#readyQueue = readyQueue;
  }

  /** Who is to be given the next task; undefined when nobody has room. */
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
