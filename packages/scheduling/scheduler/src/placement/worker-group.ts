import { type Indexed, IndexedHeap } from '@reeve/base';
import type { TaskRequirements } from '@reeve/tasks';
import type { WorkerLoad } from './worker-load.ts';

/** The part of a ready queue that its workers use. */
export interface ServedQueue {
  readonly requirements: TaskRequirements;
  readonly ready: number;
  readonly groups: WorkerGroup[];
  workersChanged(): void;
  wake(): void;
}

/** The part of a worker class that is reached through its groups. */
export interface GroupOwner {
  readonly queues: readonly string[];
  readonly slots: number;
  readonly waiting: Map<ServedQueue, WorkerGroup>;
  wakeWaiting(): void;
}

/** A copy of the figures by which workers are ordered, because a heap's keys must change one at a time. */
export class Rank implements Indexed {
  readonly load: WorkerLoad;
  readonly group: WorkerGroup;
  heapIndex = 0;
  /** 0 with a free slot or room to prefetch, 1 with room only for workflows, and 2 without any. */
  #fullness = 0;
  #tasksPerSlot = 0;
  #lastGiven = 0;

  constructor(load: WorkerLoad, group: WorkerGroup) {
    this.load = load;
    this.group = group;
    this.refresh();
  }

  static isLighter(a: Rank, b: Rank): boolean {
    if (a.#fullness !== b.#fullness) return a.#fullness < b.#fullness;
    return a.#tasksPerSlot === b.#tasksPerSlot ? a.#lastGiven < b.#lastGiven : a.#tasksPerSlot < b.#tasksPerSlot;
  }

  reorder(): void {
    this.group.reorder(this);
  }

  refresh(): void {
    const { load } = this;
    this.#fullness = load.room('allowed') > 0 ? 0 : load.room('no_slot') > 0 ? 1 : 2;
    this.#tasksPerSlot = load.tasksPerSlot;
    this.#lastGiven = load.lastGiven;
  }
}

/** The workers of one class that have certain labels, least loaded first. */
export class WorkerGroup {
  readonly workerClass: GroupOwner;
  /** The required labels; undefined for the group of the whole class. */
  readonly on: TaskRequirements['on'];
  /** The ready queues whose tasks these workers can run. */
  readonly readyQueues = new Set<ServedQueue>();
  readonly members = new Set<WorkerLoad>();
  /** Number of members that are not draining. */
  accepting = 0;
  readonly #ranks = new IndexedHeap<Rank>(Rank.isLighter);
  readonly #ranksByLoad = new Map<WorkerLoad, Rank>();

  constructor(workerClass: GroupOwner, on: TaskRequirements['on']) {
    this.workerClass = workerClass;
    this.on = on;
  }

  add(load: WorkerLoad): void {
    const rank = new Rank(load, this);
    load.ranks.push(rank);
    this.#ranks.push(rank);
    this.#ranksByLoad.set(load, rank);
    this.members.add(load);
    if (load.record.phase === 'accepting') this.accepting += 1;
    if (this.members.size === 1) for (const readyQueue of this.readyQueues) readyQueue.workersChanged();
  }

  remove(load: WorkerLoad): void {
    const rank = this.#ranksByLoad.get(load);
    if (rank === undefined) return;
    this.#ranks.remove(rank);
    this.#ranksByLoad.delete(load);
    load.ranks = load.ranks.filter((other) => other !== rank);
    this.members.delete(load);
    if (load.record.phase === 'accepting') this.accepting -= 1;
    if (this.members.size === 0) for (const readyQueue of this.readyQueues) readyQueue.workersChanged();
  }

  reorder(rank: Rank): void {
    rank.refresh();
    this.#ranks.reorder(rank);
  }

  /** Queues no more tasks at these workers during the current plan. Call it only if none has a free slot. */
  stopPrefetch(): void {
    for (let load = this.pick('allowed'); load !== undefined && load.prefetch > 0; load = this.pick('allowed'))
      load.stopPrefetch();
  }

  /** Returns the least loaded worker, if it has room. A prefetch decays without any event, so it is refreshed here. */
  pick(prefetch: TaskRequirements['prefetch']): WorkerLoad | undefined {
    for (let first = this.#ranks.peek(); first !== undefined; first = this.#ranks.peek()) {
      const { load } = first;
      if (load.isCurrent) return load.room(prefetch) > 0 ? load : undefined;
      load.refresh();
    }
    return undefined;
  }
}
