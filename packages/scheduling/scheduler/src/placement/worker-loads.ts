import { toWorkerOrigin, type WorkerRecord } from '@reeve/tasks';
import { MultiMap } from '../backlog/multi-map.ts';
import type { ReadyQueue } from '../backlog/ready-queue.ts';
import type { ReadyQueues } from '../backlog/ready-queues.ts';
import type { WorkerView } from '../cluster/worker-view.ts';
import type { PrefetchLimits } from './prefetch.ts';
import { toClassKey, WorkerClass } from './worker-class.ts';
import type { GroupOwner } from './worker-group.ts';
import { LoadTracker, WorkerLoad } from './worker-load.ts';

/** Whether a worker must be treated as draining, regardless of its record. */
export type HeldBack = (worker: WorkerView, record: WorkerRecord) => boolean;

/** The live workers whose records have been read, their classes, and the ready queues that each class serves. */
export class WorkerLoads {
  readonly #loads = new Map<string, WorkerLoad>();
  readonly #classes = new Map<string, WorkerClass>();
  readonly #classesByLoad = new Map<WorkerLoad, WorkerClass>();
  readonly #classesByQueue = new MultiMap<string, WorkerClass>();
  readonly #readyQueues: ReadyQueues;
  readonly #tracker = new LoadTracker();
  /** The classes whose waiting ready queues have joined the current plan. */
  readonly #involved = new Set<GroupOwner>();
  /** Increases whenever a class appears or disappears. */
  version = 0;
  /** Evaluated whenever a worker's record is applied. */
  isHeldBack: HeldBack = () => false;

  constructor(readyQueues: ReadyQueues) {
    this.#readyQueues = readyQueues;
  }

  get isEmpty(): boolean {
    return this.#loads.size === 0;
  }

  /** Whether any worker could take another task. */
  get hasRoom(): boolean {
    return this.#tracker.withRoom > 0;
  }

  all(): Iterable<WorkerLoad> {
    return this.#loads.values();
  }

  classes(): Iterable<WorkerClass> {
    return this.#classes.values();
  }

  get(workerId: string | undefined): WorkerLoad | undefined {
    return workerId === undefined ? undefined : this.#loads.get(workerId);
  }

  /** Applies a worker's record. */
  learn(worker: WorkerView, reported: WorkerRecord): void {
    worker.place = toWorkerOrigin(reported);
    const record = this.isHeldBack(worker, reported) ? { ...reported, phase: 'draining' as const } : reported;
    const load = this.#loads.get(worker.workerId) ?? new WorkerLoad(worker, record, this.#tracker);
    this.#loads.set(worker.workerId, load);
    const before = this.#classesByLoad.get(load);
    before?.remove(load);
    load.record = record;
    const workerClass = this.#ensureClass(record);
    this.#classesByLoad.set(load, workerClass);
    workerClass.add(load);
    load.markChanged();
    if (before?.isEmpty) this.#removeClass(before);
  }

  remove(workerId: string): void {
    const load = this.#loads.get(workerId);
    const workerClass = load && this.#classesByLoad.get(load);
    if (load === undefined || workerClass === undefined) return;
    this.#loads.delete(workerId);
    this.#classesByLoad.delete(load);
    workerClass.remove(load);
    load.markChanged();
    if (workerClass.isEmpty) this.#removeClass(workerClass);
  }

  /** Finds the eligible workers of a new ready queue. */
  addQueue(readyQueue: ReadyQueue): void {
    for (const workerClass of this.#classesByQueue.get(readyQueue.requirements.queue)) workerClass.link(readyQueue);
  }

  removeQueue(readyQueue: ReadyQueue): void {
    for (const { readyQueues, workerClass } of readyQueue.groups) {
      readyQueues.delete(readyQueue);
      workerClass.waiting.delete(readyQueue);
    }
  }

  /** Starts a plan: ranks the workers that have changed, and wakes the ready queues that wait for them. */
  wake(now: number, limits: PrefetchLimits): void {
    if (this.#involved.size > 0) this.#involved.clear();
    const changed = this.#tracker.beginPlan(now, limits);
    for (const load of changed) load.refresh();
    for (const load of changed) {
      const workerClass = this.#classesByLoad.get(load);
      if (workerClass !== undefined) this.#involve(workerClass);
    }
  }

  /** Wakes the ready queues that wait for the same workers, whose earlier tasks may stop prefetching or reserve resources. */
  wakeRivals({ groups }: ReadyQueue): void {
    for (const { workerClass } of groups) this.#involve(workerClass);
  }

  /** Has a ready queue woken when one of its workers has room. */
  awaitRoom(readyQueue: ReadyQueue): void {
    for (const group of readyQueue.groups) group.workerClass.waiting.set(readyQueue, group);
  }

  sweep(): void {
    for (const workerClass of this.#classes.values()) {
      workerClass.dropUnusedGroups();
      // Wake the queues that need resources on each sweep, because no event reports that a limit now blocks a task for
      // which resources were reserved.
      for (const readyQueue of workerClass.waiting.keys()) if (readyQueue.requirements.needs) readyQueue.wake();
    }
  }

  #involve(workerClass: GroupOwner): void {
    if (this.#involved.has(workerClass)) return;
    this.#involved.add(workerClass);
    workerClass.wakeWaiting();
  }

  #ensureClass(record: WorkerRecord): WorkerClass {
    const key = toClassKey(record);
    const known = this.#classes.get(key);
    if (known !== undefined) return known;
    const workerClass = new WorkerClass(key, record);
    this.version += 1;
    this.#classes.set(key, workerClass);
    for (const queue of new Set(record.queues)) {
      this.#classesByQueue.add(queue, workerClass);
      for (const readyQueue of this.#readyQueues.ofQueue(queue)) workerClass.link(readyQueue);
    }
    return workerClass;
  }

  #removeClass(workerClass: WorkerClass): void {
    this.version += 1;
    this.#classes.delete(workerClass.key);
    for (const queue of workerClass.queues) this.#classesByQueue.delete(queue, workerClass);
    workerClass.close();
  }
}
