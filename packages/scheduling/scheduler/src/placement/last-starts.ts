import type { Resources } from '@reeve/tasks';
import { goesFirst } from '../backlog/pending-task.ts';
import type { Turn } from '../gates/reservations.ts';
import type { WorkerGroup } from './worker-group.ts';
import type { WorkerLoad } from './worker-load.ts';

/** The tasks that last took a slot of each group of workers, and each resource of a worker. They show who was overtaken. */
export class LastStarts {
  readonly #ofSlots = new WeakMap<object, Turn>();
  readonly #ofResources = new WeakMap<WorkerLoad, Map<string, Turn>>();

  add(start: Turn, load: WorkerLoad, needs: Resources | undefined): void {
    for (const { group } of load.ranks) this.#ofSlots.set(group, start);
    if (needs === undefined) return;
    const starts = this.#ofResources.get(load) ?? new Map<string, Turn>();
    for (const name of Object.keys(needs)) starts.set(name, start);
    this.#ofResources.set(load, starts);
  }

  /** Whether a later task has taken a slot of the group since the reservation was made. */
  tookSlot(reservation: Turn, group: WorkerGroup): boolean {
    return overtakes(this.#ofSlots.get(group), reservation);
  }

  /** Whether a later task has taken a resource of the worker since the reservation was made. */
  tookResource(reservation: Turn, load: WorkerLoad, name: string): boolean {
    return overtakes(this.#ofResources.get(load)?.get(name), reservation);
  }
}

function overtakes(start: Turn | undefined, { task, sequence }: Turn): boolean {
  return start !== undefined && start.sequence > sequence && !goesFirst(start.task, task);
}
