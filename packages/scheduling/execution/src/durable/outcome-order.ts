import { type Deferred, deferred, Heap } from '@reeve/base';
import { onAbort } from '@reeve/base/signals';
import type { JournalEntry } from '@reeve/tasks';
import type { LooseOutcomes } from './loose-outcomes.ts';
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

type Loose = Pick<LooseOutcomes, keyof LooseOutcomes>;

export interface OutcomeOrderOptions {
  readonly recorded: Iterable<number>;
  /** Numbers that are used up, and that no pass waits for. */
  readonly skipped?: Iterable<number>;
  readonly loose?: Loose | undefined;
  /** Runs a write that no call awaits. Required with `loose`. */
  readonly inBackground?: (write: () => Promise<void>) => void;
  /** Called with the recorded numbers that the pass has stopped waiting for. */
  readonly onSkip?: (numbers: readonly number[]) => void;
  /** Calls back when the handler has reacted to everything so far. */
  readonly afterMicrotasks: (callback: () => void) => void;
  /** Gives the handler time to reach a recorded call. Resolves early if `signal` is aborted. */
  readonly pause: (signal: AbortSignal) => Promise<void>;
}

interface Place {
  readonly order: number;
  readonly rank: number;
  /** The old number of a loose outcome that has no position yet. It follows the other outcomes at `order`. */
  readonly loose?: number;
  /** The value of `isReacting` when the place was claimed. */
  readonly isReaction: boolean;
  /** Set when the outcome is ready for delivery. */
  deliver?: () => void;
  /** Set while its owner waits for the earlier outcomes. */
  onReached?: (() => void) | undefined;
  isDropped?: true;
}

/** The order of an outcome that precedes all numbered ones: it depends on no event, or its record has no number. */
export const UNNUMBERED = 0;

/** The gap between the positions of loose outcomes. A power of two, so that sums have no rounding error. */
const POSITION_STEP = 2 ** -16;

/**
 * Delivers outcomes to a handler one at a time, in the order of their numbers. The handler reacts to each before it gets
 * the next, so its path depends on that order alone, and not on the length of its promise chains.
 *
 * Changed code may never reach a recorded outcome. The pass waits for such an outcome once. From then on, it and all later
 * passes order only those that the handler has reached.
 */
export class OutcomeOrder {
  readonly #options: OutcomeOrderOptions;
  readonly #places = new Heap<Place>(precedes);
  /** The numbers that are recorded or reserved. */
  readonly #taken: Set<number>;
  /** The recorded numbers that the handler has not reached, ascending. */
  readonly #unreached: Set<number>;
  /** The numbers that the pass does not wait for, until the handler reaches them after all. */
  readonly #bypassed: Set<number>;
  readonly #lastRecorded: number;
  /** The last outcome that an earlier pass of this manual retry has recorded. */
  readonly #lastOfRun: number;
  readonly #arrivals = new Map<Arrival, Deferred<Admission | undefined>>();
  readonly #conditions = new Map<() => boolean, () => void>();
  #firstUnreached = 1;
  #lastTaken: number;
  /** The highest number or position that has been delivered. */
  #position = 0;
  #retracedAt = 0;
  /** The loose outcome whose position is being recorded. */
  #placing: Place | undefined;
  #ready = 0;
  #requests = 0;
  #pause: AbortController | undefined;
  #isReacting = false;
  #isScheduled = false;
  #isClosed = false;

  constructor(options: OutcomeOrderOptions) {
    this.#options = options;
    const { loose } = options;
    const skipped = new Set([...(options.skipped ?? []), ...(loose?.numbers ?? [])]);
    const recorded = [...options.recorded, ...skipped, ...(loose?.positions ?? [])].sort((a, b) => a - b);
    const awaited = recorded.filter((order) => !skipped.has(order));
    this.#taken = new Set(recorded);
    this.#unreached = new Set(awaited);
    this.#bypassed = skipped;
    this.#lastRecorded = recorded.at(-1) ?? 0;
    this.#lastTaken = Math.floor(this.#lastRecorded);
    this.#lastOfRun =
      (loose && awaited.findLast((order) => order > loose.lastInherited || !Number.isInteger(order))) ?? 0;
  }

  get lastDelivered(): number {
    return Math.floor(this.#position);
  }

  /**
   * The last outcome that was delivered before a call that an earlier attempt had got past. Outcomes up to this one may
   * come from calls that changed code has added, so they do not show how far that attempt got.
   */
  get retracedAt(): number {
    return this.#retracedAt;
  }

  /**
   * Whether the running code follows directly from the last outcome in the order. After a timer or I/O it may instead be
   * a branch that the other outcomes have overtaken.
   */
  get isReacting(): boolean {
    return this.#isReacting;
  }

  /** The lowest number of an outcome that has a place, and that the handler has not received. Infinite without one. */
  get firstHeld(): number {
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
    const next = this.#places.peek();
    if (this.#requests > 0 || (this.#placing ?? next)?.loose !== undefined) return false;
    return (next?.order ?? Number.POSITIVE_INFINITY) > this.#lastRecorded;
  }

  /** Whether the next number is unused, so that it may belong to an inferred place. */
  get isNextFree(): boolean {
    return !this.#taken.has(this.lastDelivered + 1);
  }

  /** Whether the handler has made the call of a recorded outcome. Later ones may have been delivered without it. */
  hasReached(order: number): boolean {
    return !this.#bypassed.has(order) && !this.#unreached.has(order);
  }

  /** Whether an outcome with a higher number is recorded, or about to be. */
  isRecordedAfter(order: number): boolean {
    return Math.max(this.#lastTaken, this.#lastRecorded, this.#position) > order;
  }

  /** Whether outcomes wait for this recorded one alone, and no request may reveal an earlier one. */
  isHeldUpBy(order: number): boolean {
    return (
      this.#findUnreached() === order &&
      this.firstHeld > order &&
      this.#requests === 0 &&
      this.#ready + this.arrived > 0
    );
  }

  /** Whether the outcome belongs to an earlier run, and it is known that no earlier pass of this run has received it. */
  isUnplaced(order: number): boolean {
    return this.#toPlace(order, 0).loose !== undefined;
  }

  /** The position at which this run has received a recorded outcome. It differs from the number only for a loose one. */
  findPosition(order: number): number {
    return this.#options.loose?.findPosition(order) ?? order;
  }

  /** The turn of a recorded outcome. @param rank orders the outcomes that share a number */
  claim(order: number, rank = 0): Turn {
    const place = this.#toPlace(order, rank);
    this.#bypassed.delete(order);
    if (place.loose === undefined && this.#unreached.delete(place.order)) this.#endPause();
    if (order !== UNNUMBERED && place.order < this.lastDelivered) this.#retracedAt = this.lastDelivered;
    this.#places.push(place);
    return {
      order,
      wait: () => this.#wait(place, 'deliver'),
      reach: () => this.#wait(place, 'onReached'),
      drop: () => this.#drop(place),
    };
  }

  /**
   * A loose outcome without a recorded position was not reached by earlier passes of this run, so it goes after their
   * outcomes.
   */
  #toPlace(order: number, rank: number): Place {
    const { loose } = this.#options;
    const isReaction = this.#isReacting;
    if (loose?.numbers.has(order) !== true) return { order, rank, isReaction };
    const position = loose.findPosition(order);
    if (position !== undefined) return { order: position, rank, isReaction };
    return { order: Math.max(order, this.#lastOfRun, this.lastDelivered), rank, isReaction, loose: order };
  }

  /** Resolves when it is the turn of a recorded entry. Those without a number come first, in the order of their times. */
  replay({ order = UNNUMBERED, finishedAt }: JournalEntry): Promise<void> {
    if (order === UNNUMBERED) this.#retracedAt = this.lastDelivered;
    return this.claim(order, finishedAt).wait();
  }

  /** A turn after all others. */
  reserve(): Turn {
    this.#lastTaken += 1;
    this.#taken.add(this.#lastTaken);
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
      this.#isReacting = false;
      if (!this.#isClosed) this.#advance();
    });
  }

  /** Stops ordering, because the pass has ended. A step in flight may still need the outcome of another one. */
  close(): void {
    this.#isClosed = true;
    this.#endPause();
    this.#placing?.deliver?.();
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
    if (place.order > this.#lastRecorded && place.loose === undefined) this.#taken.delete(place.order);
    while (this.#lastTaken > this.#lastRecorded && !this.#taken.has(this.#lastTaken)) this.#lastTaken -= 1;
    this.notify();
  }

  #advance(): void {
    if (this.#placing !== undefined) return;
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
    const { loose, inBackground } = this.#options;
    const { loose: order } = place;
    const position = Math.max(this.#position, place.order) + (order === undefined ? 0 : POSITION_STEP);
    if (order === undefined) return this.#handOut(place, position);
    this.#placing = place;
    inBackground?.(async () => {
      await loose?.recordPosition(order, position);
      this.#placing = undefined;
      this.#handOut(place, position);
      this.notify();
    });
  }

  #handOut(place: Place, position: number): void {
    this.#ready -= 1;
    this.#isReacting = position > this.#position || place.isReaction;
    this.#position = position;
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
      this.#options.onSkip?.([...this.#unreached]);
      for (const order of this.#unreached) this.#bypassed.add(order);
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
  return (a.order - b.order || (a.loose ?? 0) - (b.loose ?? 0) || a.rank - b.rank) < 0;
}
