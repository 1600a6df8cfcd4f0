import type { Clock, Logger } from '@reeve/base';
import type { Coordination } from '@reeve/client';
import { type DrainedHosts, drainOf, FleetPlaces, isDrained, readDrainedHosts } from '@reeve/fleets';
import type { SchedulerState } from '@reeve/scheduler';
import { isNotificationWorker, type Layout } from '@reeve/tasks';
import type { Controller } from './controller.ts';

/** What a keeper works with. */
export interface DrainKeeperParts {
  readonly client: Coordination;
  readonly layout: Layout;
  readonly state: SchedulerState;
  readonly clock: Clock;
  readonly logger: Logger;
}

/**
 * Has workers on drained hosts take nothing new, for one term of a primary. Those of fleets are left to their agents: others
 * start elsewhere first. Nor are people to miss messages because the machine of a console is drained.
 */
export class DrainController implements Controller {
  readonly #parts: DrainKeeperParts;
  readonly #folders: readonly string[];
  #drained: DrainedHosts = new Map();
  #phase: 'idle' | 'busy' = 'idle';
  /** What was read before the term may have changed until it began. */
  #isStale = true;

  /** @param drained as they were read before the term: nothing is to be given to their workers in its first moments */
  constructor(parts: DrainKeeperParts, drained: DrainedHosts) {
    const places = new FleetPlaces(parts.layout.root);
    this.#parts = parts;
    this.#folders = [`${places.folder('hosts')}/`, `${places.folder('host-plans')}/`];
    this.#take(drained);
  }

  get dueAt(): number | undefined {
    if (this.#drained.size === 0) return undefined;
    const dues = [...this.#drained.values()].flatMap(({ drain }) => drain.until ?? []);
    return dues.length === 0 ? undefined : Math.min(...dues);
  }

  changed(path: string): void {
    if (this.#folders.some((folder) => path.startsWith(folder))) this.#isStale = true;
  }

  work(): (() => Promise<void>) | undefined {
    if (this.#phase === 'busy') return undefined;
    const isDue = (this.dueAt ?? Number.POSITIVE_INFINITY) <= this.#parts.clock.now();
    if (!this.#isStale && !isDue) return undefined;
    this.#phase = 'busy';
    this.#isStale = false;
    return async () => {
      const { client, layout } = this.#parts;
      this.#take(await readDrainedHosts(client, layout.root));
      this.#phase = 'idle';
    };
  }

  #take(read: DrainedHosts): void {
    const { clock, state, logger } = this.#parts;
    const now = clock.now();
    const drained = new Map([...read].filter(([, host]) => isDrained(host, now)));
    if (textOf(drained) === textOf(this.#drained)) return;
    this.#drained = drained;
    const hosts = Object.fromEntries([...drained].map(([host, { drain }]) => [host, drain]));
    logger.info({ event: 'hosts_drained', hosts }, 'giving nothing new to workers on drained hosts');
    state.holdBack(({ workerId }, record) => {
      const { host } = record;
      return !isNotificationWorker(record) && drainOf(drained, { workerId, host }, now) !== undefined;
    });
  }
}

function textOf(drained: DrainedHosts): string {
  return JSON.stringify([...drained].map(([host, { drain, planned }]) => [host, drain, ...planned]));
}
