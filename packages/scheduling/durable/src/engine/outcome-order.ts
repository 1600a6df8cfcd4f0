import { type Deferred, deferred, Heap } from '@reeve/base';
import { onAbort } from '@reeve/base/signals';
import type { JournalEntry } from '@reeve/tasks';
import { runThen } from './run-then.ts';

/** The place of one outcome in the order. Later outcomes wait until it is delivered or dropped. */
export interface Turn {
  readonly order: number;
  /** Call it once the outcome is recorded. Resolves when the handler may receive the outcome. */
  wait(): Promise<void>;
  /** Resolves when the handler has reacted to all earlier outcomes. Later ones still wait for this one. */
  reach(): Promise<void>;
  /** Gives up the place, because there is no outcome after all. */
  drop(): void;
}

/** An outcome that has no place yet, and may have occurred while the task was suspended. */
export interface Arrival {
  /** When it occurred. Arrivals take their places in this order. */
  readonly at: number;
  /** Whether no other call is open. A replay can then infer its place, which need not be recorded. */
  readonly isAlone?: () => boolean;
  /**
   * Whether it may take only an inferred place. Set when the replay has a recorded cancellation to deliver, which an
   * outcome that no earlier pass received must not precede.
   */
  readonly mustBeInferred?: boolean;
  readonly withdraw?: AbortSignal | undefined;
}

export interface Admission {
  readonly turn: Turn;
  readonly isInferred: boolean;
}

export interface OutcomeOrderOptions {
  readonly recorded: Iterable<number>;
  /** Calls back when the handler has reacted to everything so far. */
  readonly afterMicrotasks: (callback: () => void) => void;
  /** Gives the handler time to reach a recorded call. Resolves early if `signal` is aborted. */
  readonly pause: (signal: AbortSignal) => Promise<void>;
}

interface Place {
  readonly order: number;
  readonly rank: number;
  /** Set when the outcome is ready for delivery. */
  deliver?: () => void;
  /** Set while its owner waits for the earlier outcomes. */
  onReached?: (() => void) | undefined;
  isDropped?: true;
}

/** The order of an outcome that precedes all numbered ones: it depends on no event, or its record has no number. */
export const UNNUMBERED = 0;

/**
 * Delivers outcomes to a handler one at a time, in the order of their numbers. The handler reacts to each before it gets
 * the next, so its path depends on that order alone, and not on the length of its promise chains.
 *
 * Changed code may never reach a recorded outcome. The pass waits for such an outcome once, and then orders only those
 * that the handler has reached.
 */
export class OutcomeOrder {
  readonly #options: OutcomeOrderOptions;
  readonly #places = new Heap<Place>(precedes);
  /** The numbers that are recorded or reserved. */
  readonly #taken: Set<number>;
  /** The recorded numbers that the handler has not reached, ascending. */
  readonly #unreached: Set<number>;
  readonly #lastRecorded: number;
  /** The numbers that this pass has given to outcomes without a record. */
  readonly #reserved = new Set<number>();
  readonly #arrivals = new Map<Arrival, Deferred<Admission | undefined>>();
  readonly #conditions = new Map<() => boolean, () => void>();
  #firstUnreached = 1;
  #lastTaken: number;
  #lastDelivered = 0;
  #latest = 0;
  #ready = 0;
  #requests = 0;
  #pause: AbortController | undefined;
  #isScheduled = false;
  #isClosed = false;

  constructor(options: OutcomeOrderOptions) {
    this.#options = options;
    const recorded = [...options.recorded].sort((a, b) => a - b);
    this.#taken = new Set(recorded);
    this.#unreached = new Set(recorded);
    this.#lastRecorded = recorded.at(-1) ?? 0;
    this.#lastTaken = this.#lastRecorded;
  }

  get lastDelivered(): number {
    return this.#lastDelivered;
  }

  /** The lowest number of an outcome that has a place, and that the handler has not received. Infinite without one. */
  get #firstHeld(): number {
    return this.#places.peek()?.order ?? Number.POSITIVE_INFINITY;
  }

  /** The number of outcomes that have a place and wait for their turn. */
  get ready(): number {
    return this.#ready;
  }

  /** The number of outcomes that wait for a place. */
  get arrived(): number {
    return this.#arrivals.size;
  }

  /** Whether the handler has received every recorded outcome that it has reached, and no request may reveal another. */
  get isCaughtUp(): boolean {
    return this.#requests === 0 && this.#firstHeld > this.#lastRecorded;
  }

  /** The outcome that was delivered last. After an added call, it may be an older one than `lastDelivered`. */
  get latest(): { readonly order: number; readonly isNew: boolean } {
    return { order: this.#latest, isNew: this.#reserved.has(this.#latest) };
  }

  /** Whether an outcome with a higher number is recorded, or about to be. */
  isRecordedAfter(order: number): boolean {
    return Math.max(this.#lastTaken, this.#lastRecorded) > order;
  }

  /** Whether outcomes wait for this recorded one alone, and no request may reveal an earlier one. */
  isHeldUpBy(order: number): boolean {
    return (
      this.#findUnreached() === order &&
      this.#firstHeld > order &&
      this.#requests === 0 &&
      this.#ready + this.arrived > 0
    );
  }

  /** The turn of a recorded outcome. @param rank orders the outcomes that share a number */
  claim(order: number, rank = 0): Turn {
    const place: Place = { order, rank };
    if (this.#unreached.delete(order)) this.#endPause();
    this.#places.push(place);
    return {
      order,
      wait: () => this.#wait(place, 'deliver'),
      reach: () => this.#wait(place, 'onReached'),
      drop: () => this.#drop(place),
    };
  }

  /** Resolves when it is the turn of a recorded entry. Those without a number come first, in the order of their times. */
  replay({ order = UNNUMBERED, finishedAt }: JournalEntry): Promise<void> {
    return this.claim(order, finishedAt).wait();
  }

  /** A turn after all others. */
  reserve(): Turn {
    this.#lastTaken += 1;
    this.#taken.add(this.#lastTaken);
    this.#reserved.add(this.#lastTaken);
    return this.claim(this.#lastTaken);
  }

  /** Reserves a turn once the recorded outcomes are delivered. Resolves to undefined if the arrival is withdrawn. */
  arrive(arrival: Arrival): Promise<Admission | undefined> {
    const { withdraw } = arrival;
    if (withdraw?.aborted === true) return Promise.resolve(undefined);
    const admitted = deferred<Admission | undefined>();
    this.#arrivals.set(arrival, admitted);
    const unsubscribe = withdraw && onAbort(withdraw, () => this.#admit(arrival, undefined));
    this.notify();
    return unsubscribe === undefined ? admitted.promise : admitted.promise.finally(unsubscribe);
  }

  /** Runs a request that may reveal an earlier outcome. No arrival takes its place meanwhile. */
  request<T>(send: () => Promise<T>): Promise<T> {
    this.#requests += 1;
    return runThen(send, this.#endRequest);
  }

  readonly #endRequest = (): void => {
    this.#requests -= 1;
    this.notify();
  };

  /** Resolves when `holds` is true at a moment at which nothing can be delivered. Call `notify` when it may have changed. */
  until(holds: () => boolean): Promise<void> {
    this.notify();
    return new Promise((resolve) => this.#conditions.set(holds, resolve));
  }

  /** Resolves when the outcomes that occurred while the task was not running have their places. */
  catchUp(): Promise<void> {
    return this.until(() => this.#requests === 0);
  }

  notify(): void {
    if (this.#isScheduled || this.#isClosed) return;
    this.#isScheduled = true;
    this.#options.afterMicrotasks(() => {
      this.#isScheduled = false;
      if (!this.#isClosed) this.#advance();
    });
  }

  /** Stops ordering, because the pass has ended. A step in flight may still need the outcome of another one. */
  close(): void {
    this.#isClosed = true;
    this.#endPause();
    for (let place = this.#places.pop(); place !== undefined; place = this.#places.pop()) {
      place.onReached?.();
      place.deliver?.();
    }
  }

  #wait(place: Place, callback: 'deliver' | 'onReached'): Promise<void> {
    if (this.#isClosed) return Promise.resolve();
    this.#ready += 1;
    this.notify();
    return new Promise((resolve) => {
      place[callback] = resolve;
    });
  }

  /**
   * Gives up a place. A reserved number is reused, because a replay reads a gap in the numbers as an unrecorded
   * outcome.
   */
  #drop(place: Place): void {
    place.isDropped = true;
    if (place.order > this.#lastRecorded) this.#taken.delete(place.order);
    this.#reserved.delete(place.order);
    while (this.#lastTaken > this.#lastRecorded && !this.#taken.has(this.#lastTaken)) this.#lastTaken -= 1;
    this.notify();
  }

  #advance(): void {
    while (this.#places.peek()?.isDropped) this.#places.pop();
    const next = this.#places.peek();
    const unreached = this.#findUnreached();
    const isNextReady = next?.deliver !== undefined;
    const isNextDue = next !== undefined && next.order < unreached;
    if (isNextReady && isNextDue) this.#deliver(next);
    else if (isNextDue && next.onReached !== undefined) this.#reach(next);
    else if (!this.#admitArrivals(Math.min(unreached, next?.order ?? unreached)) && !this.#resolveCondition()) {
      const isHeldUp = !isNextDue && Number.isFinite(unreached) && this.#ready + this.arrived > 0;
      if (isHeldUp) this.#beginPause();
      return;
    }
    this.notify();
  }

  #findUnreached(): number {
    if (this.#unreached.size === 0) return Number.POSITIVE_INFINITY;
    if (!this.#unreached.has(this.#firstUnreached)) [this.#firstUnreached = 0] = this.#unreached;
    return this.#firstUnreached;
  }

  #reach(place: Place): void {
    this.#ready -= 1;
    this.#endPause();
    place.onReached?.();
    place.onReached = undefined;
  }

  #deliver(place: Place): void {
    this.#places.pop();
    this.#endPause();
    this.#ready -= 1;
    if (place.order !== UNNUMBERED) this.#latest = place.order;
    this.#lastDelivered = Math.max(this.#lastDelivered, place.order);
    place.deliver?.();
  }

  /** @param undelivered the lowest number that is still to be delivered */
  #admitArrivals(undelivered: number): boolean {
    const [first] = this.#arrivals.keys();
    if (first === undefined) return false;
    const gap = this.lastDelivered + 1;
    if (first.isAlone?.() === true && !this.#taken.has(gap)) {
      this.#taken.add(gap);
      this.#lastTaken = Math.max(this.#lastTaken, gap);
      this.#admit(first, { turn: this.claim(gap), isInferred: true });
      return true;
    }
    if (undelivered <= this.#lastRecorded || this.#requests > 0) return false;
    const due = [...this.#arrivals.keys()].filter(({ mustBeInferred }) => mustBeInferred !== true);
    for (const arrival of due.sort((a, b) => a.at - b.at)) {
      this.#admit(arrival, { turn: this.reserve(), isInferred: false });
    }
    return due.length > 0;
  }

  #admit(arrival: Arrival, admission: Admission | undefined): void {
    this.#arrivals.get(arrival)?.resolve(admission);
    this.#arrivals.delete(arrival);
  }

  #resolveCondition(): boolean {
    for (const [holds, resolve] of this.#conditions) {
      if (!holds()) continue;
      this.#conditions.delete(holds);
      resolve();
      return true;
    }
    return false;
  }

  #beginPause(): void {
    if (this.#pause !== undefined) return;
    const pause = new AbortController();
    this.#pause = pause;
    void this.#options.pause(pause.signal).then(() => {
      if (this.#pause !== pause) return;
      this.#pause = undefined;
      this.#unreached.clear();
      this.notify();
    });
  }

  #endPause(): void {
    this.#pause?.abort();
    this.#pause = undefined;
  }
}

function precedes(a: Place, b: Place): boolean {
  return (a.order - b.order || a.rank - b.rank) < 0;
}
