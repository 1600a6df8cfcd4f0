import { isDeepStrictEqual } from 'node:util';
import type { SchedulerState } from '@reeve/scheduler';
import { readZnode } from '@reeve/task-store';
import { type Backlogs, decodeFullQueues, encodeFullQueues, isLimitReached } from '@reeve/tasks';
import { BaseController, type Controller, type TermParts, type Work } from './controller.ts';

/** Minimum interval between checks. A queue can overshoot its maximum by what is submitted in this time. */
const CHECK_INTERVAL_MS = 50;

export interface BacklogControllerOptions extends TermParts<'client' | 'layout' | 'store' | 'clock' | 'logger'> {
  readonly state: Pick<SchedulerState, 'statistics'>;
  readonly getMaxBacklogs: () => Backlogs;
}

/** Publishes to submitters which queues have reached their maximum backlog. Idle while no queue has one. */
export class BacklogController extends BaseController<BacklogControllerOptions> implements Controller {
  /** The full queues. Undefined says that no queue has a maximum. */
  #published: Backlogs | undefined;
  #isLoaded = false;
  #checkAt = 0;
  #isCheckPending = false;

  get dueAt(): number | undefined {
    return this.#isCheckPending && !this.isBusy ? this.#checkAt : undefined;
  }

  /** A backlog also changes when specs are read, so every pass of the scheduler counts as a change. */
  work(): Work | undefined {
    if (!this.#isLoaded) {
      this.#isLoaded = true;
      return this.whileBusy(() => this.#load());
    }
    const maxima = this.options.getMaxBacklogs();
    this.#isCheckPending = maxima.size > 0 || this.#published !== undefined;
    if (!this.#isCheckPending || this.isBusy) return undefined;
    const now = this.options.clock.now();
    if (now < this.#checkAt) return undefined;
    this.#isCheckPending = false;
    this.#checkAt = now + CHECK_INTERVAL_MS;
    const full = maxima.size === 0 ? undefined : this.#findFull(maxima);
    return isDeepStrictEqual(full, this.#published) ? undefined : this.whileBusy(() => this.#publish(full));
  }

  async #load(): Promise<void> {
    const { client, layout } = this.options;
    const data = (await readZnode(client, layout.fullQueues))?.data;
    if (data) this.#published = decodeFullQueues(data);
  }

  #findFull(maxima: Backlogs): Backlogs {
    const { state } = this.options;
    const isFull = ([queue, max]: readonly [string, number]) => {
      const wasReached = this.#published?.get(queue) === max;
      // A new primary has yet to learn the queues of most tasks.
      const unread = wasReached ? state.statistics.counts.unread : 0;
      return isLimitReached(state.statistics.countWaiting(queue) + unread, { max, wasReached });
    };
    return new Map([...maxima].filter(isFull));
  }

  async #publish(full: Backlogs | undefined): Promise<void> {
    const { store, layout, logger } = this.options;
    await store.put(layout.fullQueues, full === undefined ? null : encodeFullQueues(full));
    for (const [queue, max] of full ?? []) {
      if (this.#published?.has(queue) !== true)
        logger.info({ event: 'queue_full', queue, max }, 'queue has reached its maximum backlog; rejecting new tasks');
    }
    this.#published = full;
  }
}
