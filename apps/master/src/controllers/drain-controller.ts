import { isDeepStrictEqual } from 'node:util';
import { type DrainedHosts, FleetPaths, findDrain, isDrained, workerName } from '@reeve/fleets';
import type { WorkerView } from '@reeve/scheduler';
import {
  type RetiredWorkers,
  readDrainedHosts,
  readRetiredWorkers,
  type WorkerRestrictions,
} from '@reeve/task-store/fleets';
import { isNotificationWorker, type WorkerRecord } from '@reeve/tasks';
import { BaseController, type Controller, type TermParts, type Work } from './controller.ts';

export type DrainControllerOptions = TermParts<'client' | 'layout' | 'state' | 'clock' | 'logger'>;

/**
 * Stops assigning tasks to workers on drained hosts, and to retired fleet workers. Notification workers are
 * exempt, so that draining a console's host loses no alerts.
 */
export class DrainController extends BaseController<DrainControllerOptions> implements Controller {
  readonly #paths = new FleetPaths(this.options.layout.root);
  #drained: DrainedHosts = new Map();
  readonly #retiredByHost = new Map<string, readonly string[]>();
  #retired: ReadonlySet<string> = new Set();
  /** The hosts whose plans must be read again. */
  readonly #replanned = new Set<string>();
  /** Starts stale, because the drains may have changed since they were read before the term. */
  #isStale = true;

  /** @param restrictions read before the term, so that these workers get no tasks in its first moments */
  constructor(options: DrainControllerOptions, restrictions: WorkerRestrictions) {
    super(options);
    this.#applyDrains(restrictions.drained);
    this.#applyRetired(restrictions.retired);
  }

  get dueAt(): number | undefined {
    if (this.#drained.size === 0) return undefined;
    const dues = [...this.#drained.values()].flatMap((drain) => drain.until ?? []);
    return dues.length === 0 ? undefined : Math.min(...dues);
  }

  changed(path: string): void {
    const place = this.#paths.locate(path);
    if (place?.folder === 'host-plans') this.#replanned.add(place.name);
    if (place?.folder === 'host-plans' || place?.folder === 'hosts') this.#isStale = true;
  }

  work(): Work | undefined {
    if (this.isBusy) return undefined;
    const isDue = (this.dueAt ?? Number.POSITIVE_INFINITY) <= this.options.clock.now();
    if (!this.#isStale && !isDue) return undefined;
    this.#isStale = false;
    const replanned = [...this.#replanned];
    this.#replanned.clear();
    return this.whileBusy(async () => {
      const { client, layout } = this.options;
      const [drained, retired] = await Promise.all([
        readDrainedHosts(client, layout.root),
        readRetiredWorkers(client, { root: layout.root, hosts: replanned }),
      ]);
      this.#applyDrains(drained);
      this.#applyRetired(retired);
    });
  }

  #applyDrains(read: DrainedHosts): void {
    const { clock, state, logger } = this.options;
    const now = clock.now();
    const drained = new Map([...read].filter(([, drain]) => isDrained({ drain }, now)));
    if (isDeepStrictEqual(drained, this.#drained)) return;
    this.#drained = drained;
    const hosts = Object.fromEntries(drained);
    logger.info({ event: 'hosts_drained', hosts }, 'drained hosts changed; their workers get no new tasks');
    state.workers.holdBack(this.#isHeldBack);
  }

  #applyRetired(read: RetiredWorkers): void {
    for (const [host, names] of read) {
      if (names.length === 0) this.#retiredByHost.delete(host);
      else this.#retiredByHost.set(host, names);
    }
    const retired = new Set([...this.#retiredByHost.values()].flat());
    const changed = retired.symmetricDifference(this.#retired);
    this.#retired = retired;
    if (changed.size > 0)
      this.options.state.workers.holdBack(this.#isHeldBack, (worker) => changed.has(workerName(worker)));
  }

  readonly #isHeldBack = ({ workerId }: WorkerView, record: WorkerRecord): boolean => {
    if (this.#retired.has(workerName({ workerId }))) return true;
    return !isNotificationWorker(record) && findDrain(this.#drained, record, this.options.clock.now()) !== undefined;
  };
}
