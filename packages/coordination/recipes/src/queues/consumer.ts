import { hostname } from 'node:os';
import type { Clock } from '@reeve/base';
import { setTimeout } from '@reeve/base/timers';
import type { Coordination } from '@reeve/client';
import { type RecipeError, recipeError } from '../recipe/recipe-error.ts';
import { retrying } from '../recipe/retrying.ts';
import { duringSession, type WaitOptions } from '../recipe/waiting.ts';
import { Batcher } from '../shared/batcher.ts';
import { Claimer } from './claimer.ts';
import { moveDue } from './delayed-items.ts';
import { Listing, nextSpread } from './listing.ts';
import type { TakenItem } from './queue-item.ts';
import type { QueueLayout } from './queue-layout.ts';
import { WaiterQueue } from './waiter-queue.ts';

/** Maximum items per claim transaction. */
const CLAIM_MAX = 64;
/** Number of items to prefetch for consumers that take one at a time. */
const PREFETCH_COUNT = 15;

/** `once`: fail if the first attempt finds no item. */
type TakeMode = 'once' | 'waits';

export interface ConsumerOptions {
  readonly layout: QueueLayout;
  /** The consumer's display name. */
  readonly consumer: string;
  readonly clock: Clock;
  /** Called with an item that was claimed for a call that has since been cancelled. */
  readonly onSurplus: (item: TakenItem) => void;
}

/**
 * Claims items for this client's pending `take` calls, in batches. While the queue is empty, all the calls share one
 * position among the waiting consumers.
 */
export class Consumer {
  readonly #client: Coordination;
  readonly #options: ConsumerOptions;
  readonly #stopped: AbortSignal;
  readonly #claimer: Claimer;
  readonly #waiters: WaiterQueue;
  readonly #takes: Batcher<TakeMode, TakenItem>;
  #listing: Listing | undefined;
  #spread = 1;
  #dueTimer: NodeJS.Timeout | undefined;

  constructor(client: Coordination, options: ConsumerOptions, stopped: AbortSignal) {
    const { layout, consumer } = options;
    this.#client = client;
    this.#options = options;
    this.#stopped = stopped;
    this.#claimer = new Claimer(client, { layout, consumer }, stopped);
    this.#waiters = new WaiterQueue(client, {
      parent: layout.takers,
      data: Buffer.from(consumer),
      lists: [layout.entries, layout.taken, layout.delayed],
    });
    this.#takes = new Batcher(layout.path, () => this.#work(), this.#waiters.notify);
  }

  /** Waits for an item. */
  take({ signal, timeoutMs }: WaitOptions): Promise<TakenItem> {
    if (this.#stopped.aborted) return Promise.reject(this.#stopped.reason);
    const mode = timeoutMs === 0 ? 'once' : 'waits';
    if (mode === 'once' && this.#client.state !== 'connected') return Promise.reject(this.#timeoutError());
    this.#waiters.notify();
    return this.#takes.request(mode, { signal, timeoutMs: mode === 'once' ? undefined : timeoutMs });
  }

  /** Fails pending calls and cleans up. Call it after `stopped` has been aborted. */
  async stop(): Promise<void> {
    this.#takes.end(this.#stopped.reason);
    await this.#takes.idle();
  }

  async #work(): Promise<void> {
    const context = { client: this.#client, path: this.#options.layout.path, stopped: this.#stopped };
    const unsubscribe = this.#client.onSession(({ to }) => {
      if (to === 'suspended') this.#rejectNonBlocking();
    });
    try {
      await duringSession(context, async (wanted) => {
        wanted.addEventListener('abort', this.#waiters.notify, { once: true });
        while (this.#takes.pending.length > 0) await this.#step(wanted);
      });
    } catch (error) {
      for (const { reject } of this.#takes.pending.splice(0)) reject(error);
    } finally {
      unsubscribe();
      clearTimeout(this.#dueTimer);
      // If cleanup fails, the znode disappears with the session.
      await this.#waiters.leave().catch(() => undefined);
    }
  }

  async #step(wanted: AbortSignal): Promise<void> {
    wanted.throwIfAborted();
    const shouldTry = this.#waiters.phase !== 'behind' || this.#takes.pending.some(({ request }) => request === 'once');
    if (shouldTry) {
      this.#waiters.reset();
      if ((await this.#takeSome()) === 'some') return;
    }
    this.#rejectNonBlocking();
    if (this.#takes.pending.length === 0) return;
    if (this.#waiters.phase === 'away') await this.#waiters.enter(wanted);
    else await this.#waiters.untilNotified();
  }

  async #takeSome(): Promise<'some' | 'none'> {
    for (;;) {
      const isFresh = this.#listing?.isUsable(performance.now()) !== true;
      const listing = isFresh ? await this.#list() : (this.#listing as Listing);
      const wanted = Math.min(CLAIM_MAX, this.#takes.pending.length);
      if (wanted === 0) return 'some';
      const names = listing.next(wanted, { spread: this.#spread, random: Math.random });
      if (names.length === 0) {
        this.#listing = undefined;
        if (!isFresh) continue;
        this.#spread = 1;
        return 'none';
      }
      const { loaded, gone } = await this.#claimer.read({
        wanted: names,
        ahead: listing.ahead(PREFETCH_COUNT),
        trust: this.#spread > 1 ? 'little' : 'much',
      });
      listing.drop(gone);
      if (loaded.length > 0 && (await this.#claim(listing, loaded)) === 'taken') return 'some';
    }
  }

  /** Claims items, and adjusts the selection window to the observed contention. */
  async #claim(listing: Listing, names: readonly string[]): Promise<'taken' | 'conflict'> {
    const claimed = await this.#claimer.claim(names);
    this.#spread = nextSpread(this.#spread, claimed.kind);
    if (claimed.kind === 'conflict') {
      listing.drop(claimed.gone);
      return claimed.kind;
    }
    listing.drop(claimed.items.map(({ path }) => path.slice(path.lastIndexOf('/') + 1)));
    for (const item of claimed.items) this.#deliver(item);
    return claimed.kind;
  }

  #deliver(item: TakenItem): void {
    const pendingTake = this.#takes.pending.shift();
    if (pendingTake === undefined) this.#options.onSurplus(item);
    else pendingTake.resolve(item);
  }

  /** Lists the available items, after moving the delayed items that are due. */
  async #list(): Promise<Listing> {
    const { layout, clock } = this.#options;
    const retry = { client: this.#client, path: layout.path, stopped: this.#stopped };
    return retrying(retry, async () => {
      for (;;) {
        // Pipelined. The stat is read after the listing, so it reveals a queue that was recreated in between.
        const [lists, queue] = await Promise.all([this.#waiters.readLists(), this.#client.exists(layout.entries)]);
        this.#claimer.begin(queue?.czxid);
        const [entries = [], taken = [], delayed = []] = lists;
        const moved = await moveDue(this.#client, layout, { names: delayed, now: clock.now() });
        if (moved === 'some') continue;
        this.#wakeAt(moved.nextDueMs);
        this.#listing = new Listing(entries, taken, performance.now());
        return this.#listing;
      }
    });
  }

  #wakeAt(dueMs: number | undefined): void {
    clearTimeout(this.#dueTimer);
    if (dueMs === undefined) return;
    const leftMs = Math.max(1, dueMs - this.#options.clock.now());
    this.#dueTimer = setTimeout(this.#waiters.notify, leftMs);
  }

  /** Fails the `timeoutMs: 0` calls, after an empty listing or a disconnect. */
  #rejectNonBlocking(): void {
    for (const pendingTake of this.#takes.pending.filter(({ request }) => request === 'once')) {
      this.#takes.pending.splice(this.#takes.pending.indexOf(pendingTake), 1);
      pendingTake.reject(this.#timeoutError());
    }
  }

  #timeoutError(): RecipeError {
    return recipeError('deadline_exceeded', this.#options.layout.path);
  }
}

/** The default consumer name: `host:pid`. */
export function defaultConsumerName(): string {
  return `${hostname()}:${process.pid}`;
}
