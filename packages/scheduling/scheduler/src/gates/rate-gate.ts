import {
  costOfKey,
  findKeyBucket,
  findSharedBuckets,
  NO_RATE_LIMITS,
  parseBucketId,
  type Rate,
  type RateBucket,
  type RateLimits,
  type RateTarget,
  type RateUsage,
  type TaskRequirements,
  TOKEN_EPSILON,
  waitForTokens,
} from '@reeve/tasks';
import type { PendingTask } from '../backlog/pending-task.ts';
import { precedes } from '../fairness/start-order.ts';
import type { BlockedTasks } from './blocked-tasks.ts';
import { type Allowance, type Gate, NONE, toClosed } from './gate.ts';
import type { Reservations } from './reservations.ts';
import { type Charge, TokenBuckets } from './token-buckets.ts';

export interface RateGateOptions {
  readonly blocked: BlockedTasks;
  readonly reservations: Reservations;
  /** The start of the term. */
  readonly now: number;
}

/** Enforces the rate limits of queues, handlers and keys, and the holds of keys. */
export class RateGate implements Gate {
  readonly buckets: TokenBuckets;
  readonly #options: RateGateOptions;
  /** The end of each key's hold. */
  readonly #holds = new Map<string, number>();
  #limits = NO_RATE_LIMITS;
  #hasSharedLimits = false;
  /** The buckets change in the next plan, which knows the time. */
  #hasNewLimits = false;
  #now: number;
  #isRestoring = false;

  constructor(options: RateGateOptions) {
    this.#options = options;
    this.#now = options.now;
    this.buckets = new TokenBuckets(options.now);
  }

  /** Holds back the tasks to which the holds and usage of earlier terms may apply, until `endRestore`. */
  beginRestore(): void {
    this.#isRestoring = true;
  }

  endRestore(): void {
    this.#isRestoring = false;
    this.#options.blocked.openAllQueues();
  }

  setLimits(limits: RateLimits): void {
    if (limits === this.#limits) return;
    this.#limits = limits;
    this.#hasSharedLimits = limits.queue.size + limits.handler.size > 0;
    this.#hasNewLimits = true;
    this.#options.blocked.openAllQueues();
    this.#options.blocked.openAllKeys();
  }

  /** Sets the end of a key's hold, or removes the hold. */
  setHold(key: string, until: number | undefined): void {
    if (until === undefined) this.#holds.delete(key);
    else this.#holds.set(key, until);
    this.#options.blocked.open(key);
  }

  isHeld(key: string): boolean {
    return (this.#holds.get(key) ?? 0) > this.#now;
  }

  /** Applies the usage that an earlier term stored. */
  restore(bucketId: string, usage: RateUsage, now: number): void {
    const target = parseBucketId(bucketId);
    if (target !== undefined)
      this.buckets.restore({ ...target, rate: this.#findRate(target) ?? usage.rate }, usage, now);
  }

  wake(now: number): void {
    this.#now = now;
    if (this.#hasNewLimits) this.buckets.changeRates((target) => this.#findRate(target), now);
    this.#hasNewLimits = false;
  }

  /** Whether the queue or handler has a rate limit. Such tasks must start when they are assigned. */
  isLimited(requirements: TaskRequirements): boolean {
    return this.#sharedBuckets(requirements).length > 0;
  }

  appliesTo(requirements: TaskRequirements): boolean {
    return this.isLimited(requirements);
  }

  ofQueue(head: PendingTask): readonly Allowance[] {
    const requirements = head.requirements as TaskRequirements;
    const buckets = this.#sharedBuckets(requirements);
    if (this.#isRestoring && buckets.length + head.keys.length > 0)
      return [toClosed('next_in_line', requirements.queue)];
    return buckets.length === 0 ? NONE : buckets.map((bucket) => this.#toAllowance(head, bucket, 1));
  }

  ofKey(task: PendingTask, key: string): Allowance | undefined {
    const heldMs = (this.#holds.get(key) ?? 0) - this.#now;
    if (heldMs > 0) return { ...toClosed('key_held', key, heldMs), isContended: true };
    const bucket = findKeyBucket(this.#limits, key);
    return bucket && this.#toAllowance(task, bucket, costOfKey(task.cost, key));
  }

  /** Takes a task's cost from all its buckets. */
  take(task: PendingTask): readonly Charge[] {
    if (!this.#hasSharedLimits && this.#limits.key.size === 0) return NONE;
    const { requirements, keys, cost } = task;
    const shared = this.#sharedBuckets(requirements as TaskRequirements);
    const charges = shared.map((bucket) => this.buckets.charge(bucket, 1, this.#now));
    for (const key of keys) {
      const bucket = findKeyBucket(this.#limits, key);
      const amount = costOfKey(cost, key);
      if (bucket === undefined || amount === 0) continue;
      charges.push(this.buckets.charge(bucket, amount, this.#now));
      // Check the key's line again: it may now be the turn of another tenant, whose task costs less.
      this.#options.blocked.open(key);
    }
    return charges;
  }

  /** Confirms a charge whose assignment was acknowledged at `now`. Its refill is backdated, so a wait may end sooner. */
  settle(charge: Charge, now: number): void {
    const bucket = this.buckets.settle(charge, now);
    if (bucket !== undefined) this.#options.blocked.open(bucket.name);
  }

  /** Returns the tokens of an assignment that was refused. */
  refund(charge: Charge): void {
    const bucket = this.buckets.refund(charge);
    if (bucket !== undefined) this.#options.blocked.open(bucket.name);
  }

  #toAllowance(task: PendingTask, bucket: RateBucket, fullCost: number): Allowance {
    const { kind, name, rate } = bucket;
    const cost = Math.min(fullCost, rate.burst);
    const used = this.buckets.used(bucket, this.#now);
    const waitMs = waitForTokens(rate, { used, cost: cost && Math.max(cost, this.#findCostAhead(task, bucket)) });
    const room = waitMs > 0 ? 0 : Math.max(cost, rate.burst - used + TOKEN_EPSILON);
    const allowance: Allowance = { code: `${kind}_rate_limited`, name, room, cost, waitMs, isContended: true };
    const { reservations } = this.#options;
    const reserved = waitMs > 0 ? 0 : reservations.countTokens(task, bucket, this);
    const lacksTokens = reserved > 0 && waitForTokens(rate, { used: used + reserved, cost }) > 0;
    return lacksTokens ? { ...allowance, room: 0, ...reservations.toWait(task, bucket) } : allowance;
  }

  /** Returns the cost for which an earlier task is saving up, and which cheaper tasks would postpone for ever. */
  #findCostAhead(task: PendingTask, { kind, name }: RateBucket): number {
    const line = kind === 'key' ? this.#options.blocked.findLine(this, name) : undefined;
    // Parked tasks get their turns in order. A released one may since have waited for another limit.
    const first = line?.has(task) === true ? undefined : line?.first;
    return first === undefined || precedes(task, first) ? 0 : costOfKey(first.cost, name);
  }

  #sharedBuckets(requirements: TaskRequirements): readonly RateBucket[] {
    return this.#hasSharedLimits ? findSharedBuckets(this.#limits, requirements) : NONE;
  }

  #findRate({ kind, name }: RateTarget): Rate | undefined {
    return kind === 'key' ? findKeyBucket(this.#limits, name)?.rate : this.#limits[kind].get(name);
  }
}
