import type { Clock, Logger } from '@reeve/base';
import type { Coordination } from '@reeve/client';
import { type DrainedHosts, FleetPaths, findDrain, isDrained } from '@reeve/fleets';
import type { SchedulerState } from '@reeve/scheduler';
import { readDrainedHosts } from '@reeve/task-store/fleets';
import { isNotificationWorker, type Layout } from '@reeve/tasks';
import type { Controller } from './controller.ts';

export interface DrainControllerOptions {
  readonly client: Coordination;
  readonly layout: Layout;
  readonly state: SchedulerState;
  readonly clock: Clock;
  readonly logger: Logger;
}

/**
 * Stops assigning tasks to workers on drained hosts. Fleet workers are left to their agents, so that replacements start
 * elsewhere first. Notification workers are exempt, so that draining a console's host loses no alerts.
 */
export class DrainController implements Controller {
  readonly #options: DrainControllerOptions;
  readonly #folders: readonly string[];
  #drained: DrainedHosts = new Map();
  #isBusy = false;
  /** Starts stale, because the drains may have changed since they were read before the term. */
  #isStale = true;

  /** @param drained read before the term, so that these workers get no tasks in its first moments */
  constructor(options: DrainControllerOptions, drained: DrainedHosts) {
    const paths = new FleetPaths(options.layout.root);
    this.#options = options;
    this.#folders = [`${paths.folder('hosts')}/`, `${paths.folder('host-plans')}/`];
    this.#apply(drained);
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
    if (this.#isBusy) return undefined;
    const isDue = (this.dueAt ?? Number.POSITIVE_INFINITY) <= this.#options.clock.now();
    if (!this.#isStale && !isDue) return undefined;
    this.#isBusy = true;
    this.#isStale = false;
    return async () => {
      const { client, layout } = this.#options;
      this.#apply(await readDrainedHosts(client, layout.root));
      this.#isBusy = false;
    };
  }

  #apply(read: DrainedHosts): void {
    const { clock, state, logger } = this.#options;
    const now = clock.now();
    const drained = new Map([...read].filter(([, host]) => isDrained(host, now)));
    if (serialize(drained) === serialize(this.#drained)) return;
    this.#drained = drained;
    const hosts = Object.fromEntries([...drained].map(([host, { drain }]) => [host, drain]));
    logger.info({ event: 'hosts_drained', hosts }, 'drained hosts changed; their workers get no new tasks');
    state.workers.holdBack(({ workerId }, record) => {
      const { host, labels } = record;
      return !isNotificationWorker(record) && findDrain(drained, { workerId, host, labels }, now) !== undefined;
    });
  }
}

function serialize(drained: DrainedHosts): string {
  return JSON.stringify([...drained].map(([host, { drain, planned }]) => [host, drain, ...planned]));
}
