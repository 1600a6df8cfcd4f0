import { offers, toWorkerOrigin, type WorkerRecord } from '@reeve/tasks';
import type { ReadyQueue } from '../backlog/ready-queue.ts';
import type { WorkerView } from '../cluster/worker-view.ts';
import { type GivingOrder, WorkerLoad } from './worker-load.ts';

/** Whether a worker is to take nothing new, whatever it says of itself. */
export type HeldBack = (worker: WorkerView, record: WorkerRecord) => boolean;

/** The living workers whose records have been read, and which ready queues each of them serves. */
export class WorkerLoads {
  readonly #loads = new Map<string, WorkerLoad>();
  readonly #readyQueues: () => Iterable<ReadyQueue>;
  readonly #order: GivingOrder = { given: 0 };
  /** Asked when a worker is learned of. */
  isHeldBack: HeldBack = () => false;

  /** @param readyQueues all ready queues there are: their `workers` are kept up to date here */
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

  /** Takes what a worker says of itself. */
  learn(worker: WorkerView, told: WorkerRecord): void {
    worker.place = toWorkerOrigin(told);
    const record = this.isHeldBack(worker, told) ? { ...told, phase: 'draining' as const } : told;
    const known = this.#loads.get(worker.workerId);
    if (known === undefined) return this.#add(new WorkerLoad(worker, record, this.#order));
    const before = known.record;
    known.record = record;
    for (const readyQueue of this.#readyQueues()) {
      const { requirements } = readyQueue;
      if (offers(before, requirements) !== offers(record, requirements)) this.admit(readyQueue);
    }
  }

  /** A worker is gone. */
  remove(workerId: string): void {
    const gone = this.#loads.get(workerId);
    if (gone === undefined) return;
    this.#loads.delete(workerId);
    for (const readyQueue of this.#readyQueues()) {
      if (offers(gone.record, readyQueue.requirements)) this.admit(readyQueue);
    }
  }

  /** Says who serves a new ready queue. */
  admit(readyQueue: ReadyQueue): void {
    readyQueue.workers = [...this.#loads.values()].filter((load) => offers(load.record, readyQueue.requirements));
  }

  /** Looks at the newcomer alone: there may be as many ready queues as workers, where tasks ask for one machine each. */
  #add(load: WorkerLoad): void {
    this.#loads.set(load.worker.workerId, load);
    for (const readyQueue of this.#readyQueues()) {
      if (offers(load.record, readyQueue.requirements)) readyQueue.workers.push(load);
    }
  }
}
