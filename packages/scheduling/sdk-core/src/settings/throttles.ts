import type { Coordination, RequestOptions } from '@reeve/client';
import { ThrottleReader } from '@reeve/task-store';
import {
  costOfKey,
  findKeyBucket,
  findSharedBuckets,
  type Layout,
  NO_RATE_LIMITS,
  type OpenBreaker,
  type RateBucket,
  type RateLimits,
  type RateTarget,
  type RateUsage,
  type TaskSpec,
  type Throttle,
  toBucketId,
  toRequirements,
  usedAt,
  waitForTokens,
} from '@reeve/tasks';
import { readRateLimits } from './rate-settings.ts';

interface ThrottlesQuery {
  /** The waiting tasks to explain. Without them, only the limits of queues and handlers are read. */
  readonly specs?: readonly TaskSpec[];
  readonly request: RequestOptions;
}

interface Payer {
  readonly keys: TaskSpec['keys'];
  readonly cost: TaskSpec['cost'];
  readonly buckets: readonly RateBucket[];
}

/** The state of the circuit breakers, rate limits and holds that may delay some tasks. */
export class Throttles {
  readonly #limits: RateLimits;
  readonly #usage = new Map<string, RateUsage | undefined>();
  readonly #holds = new Map<string, number>();
  readonly #open = new Map<string, OpenBreaker>();

  private constructor(limits: RateLimits) {
    this.#limits = limits;
  }

  static async read(client: Coordination, layout: Layout, { specs, request }: ThrottlesQuery): Promise<Throttles> {
    // A failure to read the settings must not fail the explanation.
    const limits = await readRateLimits(client, layout, request).catch(() => NO_RATE_LIMITS);
    const throttles = new Throttles(limits);
    const targets =
      specs?.flatMap((spec) => throttles.#findBuckets(spec)) ??
      (['queue', 'handler'] as const).flatMap((kind) => [...limits[kind].keys()].map((name) => ({ kind, name })));
    const ids = [...new Set(targets.map(toBucketId))];
    const reader = new ThrottleReader(client, layout, request);
    const keys = new Set(specs?.flatMap((spec) => spec.keys ?? []));
    const [usages, holds, open] = await Promise.all([
      reader.readUsage(ids),
      reader.readHolds(keys),
      reader.readOpenBreakers(),
    ]);
    for (const breaker of open) throttles.#open.set(toBucketId(breaker), breaker);
    for (const [at, id] of ids.entries()) throttles.#usage.set(id, usages[at]);
    for (const { key, until } of holds) throttles.#holds.set(key, Math.max(until, throttles.#holds.get(key) ?? 0));
    return throttles;
  }

  /** The queues that have a rate limit. */
  listQueues(): readonly string[] {
    return [...this.#limits.queue.keys()];
  }

  /** Returns an open circuit breaker, the rate limit or hold that delays a task the longest, or else its slowest rate limit. */
  find(spec: TaskSpec, now: number, cost = spec.cost): Throttle | undefined {
    const open =
      spec.work.kind === 'handler' ? this.#findOpen({ kind: 'handler', name: spec.work.handler }) : undefined;
    return open ?? this.#findLongest({ keys: spec.keys, cost, buckets: this.#findBuckets(spec) }, now);
  }

  /** Like `find`, without the limits of the queue and the handler. */
  findOfKeys(spec: TaskSpec, now: number): Throttle | undefined {
    const buckets = this.#findBuckets(spec).filter(({ kind }) => kind === 'key');
    return this.#findLongest({ keys: spec.keys, cost: spec.cost, buckets }, now);
  }

  #findOpen(target: RateTarget): Throttle | undefined {
    const breaker = this.#open.get(toBucketId(target));
    return breaker && { ...target, breaker };
  }

  #findLongest({ keys = [], cost: costs, buckets }: Payer, now: number): Throttle | undefined {
    const [open] = keys.flatMap((name) => this.#findOpen({ kind: 'key', name }) ?? []);
    if (open !== undefined) return open;
    const held = keys.flatMap((name): Throttle[] => {
      const nextAt = this.#holds.get(name) ?? 0;
      return nextAt > now ? [{ kind: 'key', name, isHold: true, nextAt }] : [];
    });
    const limited = buckets
      .map((bucket) => ({ ...bucket, cost: bucket.kind === 'key' ? costOfKey(costs, bucket.name) : 1 }))
      .filter(({ cost }) => cost > 0)
      .sort((a, b) => intervalMs(b) - intervalMs(a))
      .map(({ kind, name, rate, cost }): Throttle => {
        const usage = this.#usage.get(toBucketId({ kind, name }));
        const waitMs = usage === undefined ? 0 : waitForTokens(rate, { used: usedAt(usage, rate, now), cost });
        return { kind, name, nextAt: waitMs === 0 ? undefined : now + waitMs };
      });
    return [...held, ...limited].sort((a, b) => (b.nextAt ?? 0) - (a.nextAt ?? 0))[0];
  }

  #findBuckets(spec: TaskSpec): readonly RateBucket[] {
    const ofKeys = (spec.keys ?? []).flatMap((key) => findKeyBucket(this.#limits, key) ?? []);
    return [...findSharedBuckets(this.#limits, toRequirements(spec)), ...ofKeys];
  }
}

function intervalMs({ rate, cost }: RateBucket & { readonly cost: number }): number {
  return (cost * rate.periodMs) / rate.limit;
}
