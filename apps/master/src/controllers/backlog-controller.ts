import { isDeepStrictEqual } from 'node:util';
import type { Clock, Logger } from '@reeve/base';
import type { Coordination } from '@reeve/client';
import type { SchedulerState } from '@reeve/scheduler';
import type { PrimaryStore } from '@reeve/task-store';
import { type Backlogs, decodeFullQueues, encodeFullQueues, isLimitReached, type Layout } from '@reeve/tasks';
import type { Controller } from './controller.ts';

/** Minimum interval between checks. A queue can overshoot its maximum by what is submitted in this time. */
const CHECK_INTERVAL_MS = 50;

export interface BacklogControllerOptions {
  readonly client: Coordination;
  readonly layout: Layout;
  readonly store: PrimaryStore;
  readonly state: Pick<SchedulerState, 'statistics'>;
  readonly clock: Clock;
  readonly logger: Logger;
  readonly getMaxBacklogs: () => Backlogs;
}

/** Publishes to submitters which queues have reached their maximum backlog. Idle while no queue has one. */
export class BacklogController implements Controller {
  readonly #options: BacklogControllerOptions;
  /** The full queues. Undefined says that no queue has a maximum. */
  #published: Backlogs | undefined;
  #phase: 'never read' | 'idle' | 'busy' = 'never read';
  #checkAt = 0;
  #isCheckPending = false;

  constructor(options: BacklogControllerOptions) {
    this.#options = options;
  }

  get dueAt(): number | undefined {
    return this.#isCheckPending && this.#phase === 'idle' ? this.#checkAt : undefined;
  }

  /** A backlog also changes when specs are read, so every pass of the scheduler counts as a change. */
  work(): (() => Promise<void>) | undefined {
    if (this.#phase === 'never read') return this.#whileBusy(() => this.#load());
    const maxima = this.#options.getMaxBacklogs();
    this.#isCheckPending = maxima.size > 0 || this.#published !== undefined;
    if (!this.#isCheckPending || this.#phase === 'busy') return undefined;
    const now = this.#options.clock.now();
    if (now < this.#checkAt) return undefined;
    this.#isCheckPending = false;
    this.#checkAt = now + CHECK_INTERVAL_MS;
    const full = maxima.size === 0 ? undefined : this.#findFull(maxima);
    return isDeepStrictEqual(full, this.#published) ? undefined : this.#whileBusy(() => this.#publish(full));
  }

  #whileBusy(work: () => Promise<void>): () => Promise<void> {
    this.#phase = 'busy';
    return async () => {
      await work();
      this.#phase = 'idle';
    };
  }

  async #load(): Promise<void> {
    const { client, layout } = this.#options;
    const [found] = await client.multiRead([{ op: 'getData', path: layout.fullQueues }]);
    if (found !== undefined && 'data' in found && found.data !== null) this.#published = decodeFullQueues(found.data);
  }

  #findFull(maxima: Backlogs): Backlogs {
    const { state } = this.#options;
    const isFull = ([queue, max]: readonly [string, number]) => {
      const wasReached = this.#published?.get(queue) === max;
      // A new primary has yet to learn the queues of most tasks.
      return isLimitReached(state.statistics.countWaiting(queue) + (wasReached ? state.statistics.counts.unread : 0), {
        max,
        wasReached,
      });
    };
    return new Map([...maxima].filter(isFull));
  }

  async #publish(full: Backlogs | undefined): Promise<void> {
    const { store, layout, logger } = this.#options;
    await store.put(layout.fullQueues, full === undefined ? null : encodeFullQueues(full));
    for (const [queue, max] of full ?? []) {
      if (this.#published?.has(queue) !== true)
        logger.info({ event: 'queue_full', queue, max }, 'queue has reached its maximum backlog; rejecting new tasks');
    }
    this.#published = full;
  }
}
