import { TimerHeap } from '@reeve/base';
import {
  isSameRate,
  type Rate,
  type RateBucket,
  type RateTarget,
  type RateUsage,
  TOKEN_EPSILON,
  toBucketId,
  unstoredMax,
  usedAt,
  usedMaxAfterChange,
} from '@reeve/tasks';

/**
 * A write that is acknowledged within this time counts from when it was planned, so that ordinary latency does not lower
 * the rate. A slower one counts from its acknowledgement, so that tasks do not bunch up after a stall.
 */
const WRITE_SLACK_MS = 50;

/** The tokens that one assignment takes from one bucket. */
export interface Charge {
  readonly bucketId: string;
  readonly cost: number;
  readonly plannedAt: number;
  /** How long the bucket needs to refill the cost. */
  readonly refillMs: number;
}

/** Ordinary latency must not make a worker hand back a rate-limited task or step. */
const START_WITHIN_MS_MIN = 250;

/**
 * Returns how late a rate-limited task may still start. A delay of up to one refill adds at most one start to a window,
 * which is better than wasting its token.
 */
export function toStartWithinMs(charges: readonly Charge[]): number {
  return Math.max(START_WITHIN_MS_MIN, Math.min(...charges.map(({ refillMs }) => refillMs)));
}

interface Bucket extends RateTarget {
  readonly id: string;
  used: number;
  at: number;
  rate: Rate;
  /** The cost of assignments that are being written. It does not refill until they are settled. */
  inFlight: number;
  /** The usage that a lower burst has cut off. It counts again if the burst is raised, or each change would add tokens. */
  forgiven: number;
  /** When to check whether it is full again. */
  expiresAt: number;
}

/** The token buckets of one term. Only buckets that are not full take memory. */
export class TokenBuckets {
  readonly #buckets = new Map<string, Bucket>();
  readonly #expiries = new TimerHeap<Bucket>((bucket, at) => bucket.expiresAt === at);
  readonly #since: number;

  /** @param since the start of the term, when every bucket may have had usage that was not stored */
  constructor(since: number) {
    this.#since = since;
  }

  /** Returns the tokens that are missing from a bucket, including those of assignments in flight. */
  used(target: RateBucket, now: number): number {
    const bucket = this.#buckets.get(toBucketId(target));
    if (bucket === undefined) return this.#inherited(target.rate, now);
    return usedAt(bucket, target.rate, now) + bucket.inFlight;
  }

  /** Takes tokens for an assignment. Follow with `settle` or `refund`. */
  charge(target: RateBucket, cost: number, now: number): Charge {
    const bucket = this.#ensure(target, now);
    bucket.inFlight += cost;
    const { periodMs, limit } = target.rate;
    return { bucketId: bucket.id, cost, plannedAt: now, refillMs: Math.ceil((cost * periodMs) / limit) };
  }

  /** Confirms a charge whose assignment was acknowledged at `now`. */
  settle(charge: Charge, now: number): Bucket | undefined {
    const bucket = this.refund(charge);
    if (bucket === undefined) return undefined;
    const at = Math.max(bucket.at, charge.plannedAt, now - WRITE_SLACK_MS);
    bucket.used = usedAt(bucket, bucket.rate, at) + charge.cost;
    bucket.at = at;
    return bucket;
  }

  /** Returns the tokens of an assignment that was refused. */
  refund({ bucketId, cost }: Charge): Bucket | undefined {
    const bucket = this.#buckets.get(bucketId);
    if (bucket !== undefined) bucket.inFlight -= cost;
    return bucket;
  }

  /** Returns the usage that must be stored with an assignment, or undefined if a new primary assumes as much anyway. */
  toStore(bucketId: string, now: number): Omit<RateUsage, 'at'> | undefined {
    const bucket = this.#buckets.get(bucketId);
    if (bucket === undefined) return undefined;
    const used = this.used(bucket, now);
    return used > unstoredMax(bucket.rate) + TOKEN_EPSILON ? { used, rate: bucket.rate } : undefined;
  }

  /** Applies the usage that an earlier term stored. */
  restore(target: RateBucket, usage: RateUsage, now: number): void {
    const bucket = this.#ensure(target, now);
    bucket.used = Math.max(usedAt(bucket, target.rate, now), usedAt(usage, target.rate, now));
    bucket.at = now;
  }

  /** Applies changed rates from `now` on. A bucket whose limit was removed refills at its last rate. */
  changeRates(findRate: (target: RateTarget) => Rate | undefined, now: number): void {
    for (const bucket of this.#buckets.values()) {
      const rate = findRate(bucket) ?? bucket.rate;
      if (isSameRate(rate, bucket.rate)) continue;
      const used = usedAt(bucket, bucket.rate, now);
      const spent = used + bucket.forgiven;
      bucket.used = Math.min(spent, usedMaxAfterChange({ used, rate: bucket.rate }, rate));
      bucket.forgiven = spent - bucket.used;
      bucket.at = Math.max(bucket.at, now);
      bucket.rate = rate;
      if (fullAt(bucket) < bucket.expiresAt) this.#expireAt(bucket, now);
    }
  }

  has(bucketId: string): boolean {
    return this.#buckets.has(bucketId);
  }

  /** Forgets the buckets that are full again, and returns their ids. */
  forgetFull(now: number): readonly string[] {
    const forgotten: string[] = [];
    for (let bucket = this.#expiries.takeDue(now); bucket !== undefined; bucket = this.#expiries.takeDue(now)) {
      if (bucket.inFlight > 0 || fullAt(bucket) > now) this.#expireAt(bucket, Math.max(now + 1, fullAt(bucket)));
      else if (this.#buckets.delete(bucket.id)) forgotten.push(bucket.id);
    }
    return forgotten;
  }

  #ensure(target: RateBucket, now: number): Bucket {
    const id = toBucketId(target);
    const known = this.#buckets.get(id);
    if (known !== undefined) return known;
    const { kind, name, rate } = target;
    const used = this.#inherited(rate, now);
    const bucket = { id, kind, name, rate, used, at: now, inFlight: 0, forgiven: 0, expiresAt: 0 };
    this.#buckets.set(id, bucket);
    this.#expireAt(bucket, now);
    return bucket;
  }

  #inherited(rate: Rate, now: number): number {
    return usedAt({ used: unstoredMax(rate), at: this.#since, rate }, rate, now);
  }

  #expireAt(bucket: Bucket, at: number): void {
    if (bucket.expiresAt === at) return;
    bucket.expiresAt = at;
    this.#expiries.push(bucket, at);
  }
}

function fullAt({ used, at, rate }: RateUsage): number {
  return at + Math.ceil((used * rate.periodMs) / rate.limit);
}
