import type { Clock, Logger } from '@reeve/base';
import type { Coordination } from '@reeve/client';
import type { SchedulerState } from '@reeve/scheduler';
import { countedBytes, type PrimaryStore, readBounds } from '@reeve/task-store';
import { encodeFullness, type Fullness, isLimitReached, type Layout, type NamespaceBounds } from '@reeve/tasks';
import type { Controller } from './controller.ts';

/** Minimum interval between checks. A namespace can overshoot its bound by what is submitted in this time. */
const CHECK_INTERVAL_MS = 50;

export interface BoundsControllerOptions {
  readonly client: Coordination;
  readonly layout: Layout;
  readonly store: PrimaryStore;
  readonly state: SchedulerState;
  readonly clock: Clock;
  readonly logger: Logger;
}

/** Publishes to submitters when a namespace reaches its task or byte bound. Idle in an unbounded namespace. */
export class BoundsController implements Controller {
  readonly followsTasks = true;
  readonly #options: BoundsControllerOptions;
  #bounds: NamespaceBounds = {};
  /** The state last published; `unknown` until it is written in this term. */
  #published: Fullness['bound'] | 'none' | 'unknown' = 'unknown';
  #areBoundsStale = true;
  #isStale = true;
  #isBusy = false;
  #checkAt = 0;

  constructor(options: BoundsControllerOptions) {
    this.#options = options;
  }

  get dueAt(): number | undefined {
    return this.#isBusy || !this.#isStale ? undefined : this.#checkAt;
  }

  changed(path: string): void {
    if (path === this.#options.layout.root) this.#areBoundsStale = true;
    if (this.#areBoundsStale || this.#isBounded) this.#isStale = true;
  }

  work(): (() => Promise<void>) | undefined {
    const now = this.#options.clock.now();
    if (this.#isBusy || !this.#isStale || now < this.#checkAt) return undefined;
    this.#isBusy = true;
    this.#isStale = false;
    this.#checkAt = now + CHECK_INTERVAL_MS;
    return async () => {
      await this.#check();
      this.#isBusy = false;
    };
  }

  get #isBounded(): boolean {
    return this.#bounds.tasks !== undefined || this.#bounds.bytes !== undefined;
  }

  async #check(): Promise<void> {
    const { client, layout } = this.#options;
    if (this.#areBoundsStale) {
      this.#areBoundsStale = false;
      this.#bounds = await readBounds(client, layout.root);
      this.#published = 'unknown';
    }
    const full = await this.#fullness();
    if (this.#published === (full?.bound ?? 'none')) return;
    await this.#publish(full);
  }

  async #fullness(): Promise<Fullness | undefined> {
    const { client, layout, state } = this.#options;
    const { tasks, bytes } = this.#bounds;
    if (tasks !== undefined && this.#isReached('tasks', state.statistics.unfinished, tasks))
      return { bound: 'tasks', max: tasks };
    if (bytes === undefined) return undefined;
    const used = (await countedBytes(client, layout.root)) ?? 0;
    return this.#isReached('bytes', used, bytes) ? { bound: 'bytes', max: bytes } : undefined;
  }

  #isReached(bound: Fullness['bound'], used: number, max: number): boolean {
    return isLimitReached(used, { max, wasReached: this.#published === bound });
  }

  async #publish(full: Fullness | undefined): Promise<void> {
    const { store, layout, logger } = this.#options;
    if (full === undefined) {
      await store.write({ items: [layout.full], toParts: (path) => [{ op: 'setData', path, data: null }] });
    } else {
      await store.put(layout.full, encodeFullness(full));
      logger.info({ event: 'namespace_full', ...full }, 'namespace is full; rejecting new tasks');
    }
    this.#published = full?.bound ?? 'none';
  }
}
