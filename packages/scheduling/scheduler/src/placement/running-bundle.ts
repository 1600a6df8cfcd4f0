import type { TaskId } from '@reeve/tasks';
import type { WorkerLoad } from './worker-load.ts';

/**
 * The reserved or assigned tasks of one bundle. Only its carrier counts towards slots, limits, resources and shares. The
 * others are passengers, one of which takes over if the carrier leaves first. A new primary counts every task
 * until it has read their assignments.
 */
export class RunningBundle {
  carrier: TaskId;
  readonly #passengers = new Set<TaskId>();
  readonly #load: WorkerLoad;

  constructor(carrier: TaskId, load: WorkerLoad) {
    this.carrier = carrier;
    this.#load = load;
  }

  get hasPassengers(): boolean {
    return this.#passengers.size > 0;
  }

  add(passenger: TaskId): void {
    this.#passengers.add(passenger);
    this.#load.passengers += 1;
  }

  /** Returns the new carrier, if there is one. It is the last passenger, because tasks usually finish in order. */
  remove(taskId: TaskId): TaskId | undefined {
    const next = taskId === this.carrier ? [...this.#passengers].at(-1) : undefined;
    if (this.#passengers.delete(next ?? taskId)) this.#load.passengers -= 1;
    this.carrier = next ?? this.carrier;
    return next;
  }
}
