import { offers, toWorkerOrigin, type WorkerRecord } from '@reeve/tasks';
import type { ReadyQueue } from '../backlog/ready-queue.ts';
import type { WorkerView } from '../cluster/worker-view.ts';
import { type AssignmentCounter, WorkerLoad } from './worker-load.ts';

/** Whether a worker must be treated as draining, regardless of its record. */
export type HeldBack = (worker: WorkerView, record: WorkerRecord) => boolean;

/** The live workers whose records have been read, and the ready queues that each serves. */
export class WorkerLoads {
  readonly #loads = new Map<string, WorkerLoad>();
  readonly #readyQueues: () => Iterable<ReadyQueue>;
  readonly #order: AssignmentCounter = { given: 0 };
  /** Increases whenever a worker joins, leaves or changes its record. */
  version = 0;
  /** Evaluated whenever a worker's record is applied. */
  isHeldBack: HeldBack = () => false;

  /** @param readyQueues returns all ready queues, whose `workers` this class maintains */
  constructor(readyQueues: () => Iterable<ReadyQueue>) {
    this.#readyQueues = readyQueues;
  }

  get isEmpty(): boolean {
    return this.#loads.size === 0;
  }

  all(): Iterable<WorkerLoad> {
    return this.#loads.values();
  }

  get(workerId: string | undefined): WorkerLoad | undefined {
    return workerId === undefined ? undefined : this.#loads.get(workerId);
  }

  /** Applies a worker's record. */
  learn(worker: WorkerView, reported: WorkerRecord): void {
    this.version += 1;
    worker.place = toWorkerOrigin(reported);
    const record = this.isHeldBack(worker, reported) ? { ...reported, phase: 'draining' as const } : reported;
    const known = this.#loads.get(worker.workerId);
    if (known === undefined) return this.#add(new WorkerLoad(worker, record, this.#order));
    const before = known.record;
    known.record = record;
    for (const readyQueue of this.#readyQueues()) {
      const { requirements } = readyQueue;
      if (offers(before, requirements) !== offers(record, requirements)) this.admit(readyQueue);
    }
  }

  remove(workerId: string): void {
    const gone = this.#loads.get(workerId);
    if (gone === undefined) return;
    this.version += 1;
    this.#loads.delete(workerId);
    for (const readyQueue of this.#readyQueues()) {
      if (offers(gone.record, readyQueue.requirements)) this.admit(readyQueue);
    }
  }

  /** Computes the eligible workers of a ready queue. */
  admit(readyQueue: ReadyQueue): void {
    readyQueue.workers = [...this.#loads.values()].filter((load) => offers(load.record, readyQueue.requirements));
  }

  /** Checks only the new worker. If tasks are pinned to hosts, there can be as many ready queues as workers. */
  #add(load: WorkerLoad): void {
    this.#loads.set(load.worker.workerId, load);
    for (const readyQueue of this.#readyQueues()) {
      if (offers(load.record, readyQueue.requirements)) readyQueue.workers.push(load);
    }
  }
}
