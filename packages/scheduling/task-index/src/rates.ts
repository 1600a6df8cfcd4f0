/** The events counted per queue. */
export type RateOf = 'submitted' | 'succeeded' | 'failed';

const SLOT_MS = 10_000;
/** One hour. */
const SLOTS = 360;
/** The current rate is averaged over the last minute. */
const RECENT_SLOTS = 6;
const SLOTS_PER_MINUTE = 6;
/** Further queues are counted together. */
const QUEUES_MAX = 1_000;
const OTHERS = '(others)';

/** Counts submitted and finished tasks per queue over the last hour. */
export class Rates {
  readonly #queues = new Map<string, Readonly<Record<RateOf, Ring>>>();

  /** @param at the event time in milliseconds since the epoch; events older than an hour are not counted */
  note(queue: string, what: RateOf, at: number): void {
    this.#ensureRings(queue)[what].add(Math.floor(at / SLOT_MS));
  }

  /** Returns the rate per second over the last minute, for one queue or all. */
  perSecond(what: RateOf, now: number, queue?: string): number {
    const last = Math.floor(now / SLOT_MS) - 1;
    const count = this.#rings(what, queue).reduce((sum, ring) => sum + ring.sum(last - RECENT_SLOTS + 1, last), 0);
    return (count * 1_000) / (RECENT_SLOTS * SLOT_MS);
  }

  /** Returns the count for each of the last 60 minutes, oldest first. */
  perMinute(what: RateOf, now: number, queue?: string): readonly number[] {
    const last = Math.floor(now / SLOT_MS);
    const rings = this.#rings(what, queue);
    return Array.from({ length: SLOTS / SLOTS_PER_MINUTE }, (_, minute) => {
      const from = last - SLOTS + 1 + minute * SLOTS_PER_MINUTE;
      return rings.reduce((sum, ring) => sum + ring.sum(from, from + SLOTS_PER_MINUTE - 1), 0);
    });
  }

  #rings(what: RateOf, queue: string | undefined): readonly Ring[] {
    if (queue === undefined) return [...this.#queues.values()].map((rings) => rings[what]);
    const rings = this.#queues.get(queue);
    return rings === undefined ? [] : [rings[what]];
  }

  #ensureRings(queue: string): Readonly<Record<RateOf, Ring>> {
    const known = this.#queues.get(queue);
    if (known !== undefined) return known;
    if (this.#queues.size >= QUEUES_MAX && queue !== OTHERS) return this.#ensureRings(OTHERS);
    const rings = { submitted: new Ring(), succeeded: new Ring(), failed: new Ring() };
    this.#queues.set(queue, rings);
    return rings;
  }
}

/** A ring buffer of counts per time slot. Each slot overwrites the one from an hour earlier. */
class Ring {
  readonly #counts = new Uint32Array(SLOTS);
  readonly #slots = new Float64Array(SLOTS);

  add(slot: number): void {
    const at = slot % SLOTS;
    if (slot < (this.#slots[at] as number)) return;
    if (slot > (this.#slots[at] as number)) this.#counts[at] = 0;
    this.#slots[at] = slot;
    this.#counts[at] = (this.#counts[at] as number) + 1;
  }

  sum(first: number, last: number): number {
    let sum = 0;
    for (let slot = Math.max(0, first); slot <= last; slot += 1) {
      if (this.#slots[slot % SLOTS] === slot) sum += this.#counts[slot % SLOTS] as number;
    }
    return sum;
  }
}
