import { retryBackoff } from '@reeve/attempts/retry-backoff';
import { type Clock, codeOf, ignoreCodes, type Logger, messageOf } from '@reeve/base';
import { retry } from '@reeve/base/async';
import { setInterval, setTimeout } from '@reeve/base/timers';
import { monotonicClock } from '@reeve/client';
import type { EventOffers, WorkerStore } from '@reeve/task-store';
import { coordinatorClock, type Declarations, type WorkerRecord } from '@reeve/tasks';

/** A reading of the coordinators' clock that takes longer is repeated. */
const CLOCK_LAG_MS_MAX = 100;
const CLOCK_TRIES_MAX = 3;
/** Changes within this time are published together. */
const PUBLISH_DELAY_MS = 20;
/** How often a worker checks its stored subscriptions. */
const RENEW_OFFERS_MS = 60_000;

export interface WorkerRegistrationOptions {
  readonly store: WorkerStore;
  /** An HTTP worker is already registered. It shares the console's connection, so it leaves no will. */
  readonly kind: 'local' | 'remote';
  readonly buildRecord: () => WorkerRecord;
  /** The `slots` of that record. */
  readonly countSlots?: () => number;
  readonly findSensitive?: () => Declarations | undefined;
  readonly findOffers?: () => EventOffers | undefined;
  readonly logger: Logger;
}

/** Keeps a worker's record and its will up to date, and reads the coordinators' clock from the first write. */
export class WorkerRegistration {
  /** The coordinator's clock once the worker is registered, because the local one may be wrong by hours. */
  clock: Clock = monotonicClock;
  /** How far that clock may be behind: the duration of the write that set it, less any corrections. */
  lagMs = 0;
  readonly #options: WorkerRegistrationOptions;
  #phase: 'opening' | 'open' | 'closed' = 'opening';
  #isStale = false;
  #declared: Declarations | undefined;
  #offered: EventOffers | undefined;
  #renewal: NodeJS.Timeout | undefined;
  #timer: NodeJS.Timeout | undefined;
  #publishedSlots = 0;
  /** The most slots since the timer was set. */
  #peakSlots = 0;

  constructor(options: WorkerRegistrationOptions) {
    this.#options = options;
  }

  async open(): Promise<void> {
    const { store, kind, buildRecord } = this.#options;
    const update = () => store.update(buildRecord());
    // No task may run before its values are masked.
    if (this.#findUndeclared() !== undefined) await this.#repeat(() => this.#declare());
    // Once the worker is ready, no emit may miss its handlers.
    if (this.#options.findOffers?.() !== undefined) await this.#repeat(() => this.#subscribe());
    this.#isStale = false;
    await this.#announce(kind === 'local' ? () => this.#register() : update);
    // The delay of one slow or lost reply would otherwise shorten every backoff and sleep of this session.
    for (let tries = 1; this.lagMs > CLOCK_LAG_MS_MAX && tries < CLOCK_TRIES_MAX; tries += 1) {
      store.forgetLastUpdate();
      await this.#announce(update).catch(ignoreCodes('connection_loss'));
    }
    if (this.#phase === 'opening') this.#phase = 'open';
  }

  /** Corrects the clock with the timestamp of a later write. A leader whose clock is ahead moves it by at most `lagMs`. */
  observeTime(theirMs: number): void {
    const nowMs = this.clock.now();
    const behindMs = Math.min(theirMs - nowMs, this.lagMs);
    if (behindMs <= 0) return;
    this.lagMs -= behindMs;
    this.clock = coordinatorClock({ theirMs: nowMs + behindMs, ownMs: monotonicClock.now() }, monotonicClock);
  }

  changed(): void {
    this.#isStale = true;
    this.publishIfStale();
  }

  /**
   * Like `changed`, after a short delay that coalesces changes. A slot is withdrawn only if it was gone for the whole delay,
   * because a parent frees and retakes its slot for each of its children.
   */
  changedSoon(): void {
    const { countSlots = () => 0 } = this.#options;
    this.#peakSlots = Math.max(this.#peakSlots, countSlots());
    this.#timer ??= setTimeout(() => {
      const slotsMin = Math.min(this.#peakSlots, this.#publishedSlots);
      this.#timer = undefined;
      this.#peakSlots = 0;
      this.#isStale = true;
      if (this.#phase === 'open') this.publish(slotsMin);
      if (countSlots() < slotsMin) this.changedSoon();
    }, PUBLISH_DELAY_MS);
  }

  /** The will may have been executed while the connection was lost. */
  reconnected(): void {
    this.#options.store.forgetLastUpdate();
    this.#isStale ||= this.#options.kind === 'local';
    this.publishIfStale();
  }

  publishIfStale(): void {
    if (this.#phase === 'open' && this.#isStale) this.publish();
  }

  /** Updates the worker's record. After a failure it is stale. */
  publish(slotsMin = 0): void {
    const { store, buildRecord } = this.#options;
    this.#isStale = false;
    const current = buildRecord();
    const record = current.slots < slotsMin ? { ...current, slots: slotsMin } : current;
    this.#publishedSlots = record.slots;
    Promise.all([store.update(record), this.#setWill(record), this.#declare(), this.#subscribe()]).catch(
      this.#noteOutdated,
    );
  }

  readonly #noteOutdated = (error: unknown): void => {
    const { store, logger } = this.#options;
    this.#isStale = true;
    const facts = { workerId: store.workerId, code: codeOf(error), reason: messageOf(error) };
    logger.warn({ event: 'registration_outdated', ...facts }, "cannot update the worker's registration; retrying");
  };

  /** Stores the subscriptions of newly loaded handlers, and from then on renews them. */
  async #subscribe(): Promise<void> {
    const offers = this.#options.findOffers?.();
    if (offers === undefined || offers === this.#offered) return;
    await this.#options.store.subscribe(offers, { isNew: true });
    this.#offered = offers;
    if (this.#phase !== 'closed') this.#renewal ??= setInterval(this.#renew, RENEW_OFFERS_MS).unref();
  }

  readonly #renew = (): void => {
    const offers = this.#options.findOffers?.();
    if (offers !== undefined) this.#options.store.subscribe(offers, { isNew: false }).catch(this.#noteOutdated);
  };

  close(): void {
    this.#phase = 'closed';
    clearTimeout(this.#timer);
    clearInterval(this.#renewal);
  }

  /** Writes the worker's record, and sets the clock by the time of that write. */
  async #announce(write: () => Promise<void>): Promise<void> {
    const sentMs = monotonicClock.now();
    await write();
    const ownMs = monotonicClock.now();
    const theirMs = await this.#options.store.announcedAt();
    if (theirMs === undefined) return;
    this.lagMs = Math.ceil(ownMs - sentMs);
    this.clock = coordinatorClock({ theirMs, ownMs }, monotonicClock);
  }

  /** After a lost reply the registration may exist. The worker id is random, so an existing registration is this one. */
  #register(): Promise<void> {
    const { store, buildRecord } = this.#options;
    const register = async () => {
      const record = buildRecord();
      // The will is sent first, so that the worker is never registered without one.
      await Promise.all([this.#setWill(record), store.register(record).catch(ignoreCodes('node_exists'))]);
    };
    return this.#repeat(register);
  }

  #findUndeclared(): Declarations | undefined {
    const sensitive = this.#options.findSensitive?.();
    return sensitive === this.#declared ? undefined : sensitive;
  }

  async #declare(): Promise<void> {
    const sensitive = this.#findUndeclared();
    if (sensitive === undefined) return;
    await this.#options.store.declareSensitive(sensitive);
    this.#declared = sensitive;
  }

  #repeat(write: () => Promise<void>): Promise<void> {
    return retry(write, {
      backoff: retryBackoff,
      onError: (error) => {
        if (codeOf(error) !== 'connection_loss' || this.#phase === 'closed') throw error;
      },
    });
  }

  async #setWill(record: WorkerRecord): Promise<void> {
    if (this.#options.kind === 'local') await this.#options.store.setWill(record);
  }
}
