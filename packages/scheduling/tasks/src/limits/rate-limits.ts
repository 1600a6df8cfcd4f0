import { tryParseJson } from '@reeve/base';
import * as z from 'zod';
import { decodeConfigName, encodeConfigName } from '../names/config-name.ts';
import { isQueueName } from '../names/queue-name.ts';
import type { TaskRequirements } from '../placement/task-requirements.ts';
import type { Layout } from '../records/layout.ts';
import { bucketOfName, escapeName } from './key-holds.ts';
import { isLimitKey } from './limit-key.ts';
import { defaultBurst, RATE_AMOUNT_MAX, RATE_PERIOD_MS_MAX, type Rate, type RateUsage } from './rate.ts';

/** The configuration subtree of rate limits. */
export const RATES = 'rates';

/** What a rate limit applies to. The name of a key limit is a family (`api`) or one key (`api:acme`). */
export interface RateTarget {
  readonly kind: 'queue' | 'handler' | 'key';
  readonly name: string;
}

/** The configured rate limits, by kind and name. */
export type RateLimits = Readonly<Record<RateTarget['kind'], ReadonlyMap<string, Rate>>>;

export const NO_RATE_LIMITS: RateLimits = { queue: new Map(), handler: new Map(), key: new Map() };

/** A token bucket that a task pays. Each key has its own, even if the rate is that of its family. */
export interface RateBucket extends RateTarget {
  readonly rate: Rate;
}

/** Returns the buckets of a task's queue and handler. A workflow leaves its queue's tokens to its steps. */
export function findSharedBuckets(
  limits: RateLimits,
  { queue, handler = '', prefetch }: Pick<TaskRequirements, 'queue' | 'handler' | 'prefetch'>,
): readonly RateBucket[] {
  const ofQueue = prefetch === 'no_slot' ? undefined : limits.queue.get(queue);
  const ofHandler = limits.handler.get(handler);
  const buckets: RateBucket[] = [];
  if (ofQueue !== undefined) buckets.push({ kind: 'queue', name: queue, rate: ofQueue });
  if (ofHandler !== undefined) buckets.push({ kind: 'handler', name: handler, rate: ofHandler });
  return buckets;
}

/** Returns the bucket of a key, if the key or its family has a rate limit. */
export function findKeyBucket(limits: RateLimits, key: string): RateBucket | undefined {
  if (limits.key.size === 0) return undefined;
  const rate = findOfKey(limits.key, key);
  return rate && { kind: 'key', name: key, rate };
}

/** Returns the setting of a key, or else that of its family. */
export function findOfKey<T>(settings: ReadonlyMap<string, T>, key: string): T | undefined {
  return settings.get(key) ?? settings.get(key.slice(0, key.indexOf(':')));
}

/** Whether the name is valid for its kind. */
export function isRateTarget({ kind, name }: RateTarget): boolean {
  if (kind === 'key') return isLimitKey(name.includes(':') ? name : `${name}:any`);
  return kind === 'queue' ? isQueueName(name) : name !== '';
}

/** Returns the config key below which a target's fields are stored. */
export function toRateSetting({ kind, name }: RateTarget, tree: string = RATES): string {
  const colon = kind === 'key' ? name.indexOf(':') : -1;
  if (colon < 0) return `${tree}/${kind}s/${encodeConfigName(name)}`;
  return `${tree}/keys/${encodeConfigName(name.slice(0, colon))}/of/${encodeConfigName(name.slice(colon + 1))}`;
}

const rateFields = z.object({
  limit: z.number().min(1).max(RATE_AMOUNT_MAX),
  periodMs: z.int().min(1).max(RATE_PERIOD_MS_MAX),
  burst: z.int().min(1).max(RATE_AMOUNT_MAX).optional(),
});

/** Returns the rate that the settings of one target describe, if they are valid. */
export function toRate(settings: unknown): Rate | undefined {
  const { data } = rateFields.safeParse(settings);
  return data && { ...data, burst: data.burst ?? defaultBurst(data) };
}

/** Parses the `rates` configuration. An invalid entry imposes no limit and does not affect the others. */
export function parseRateLimits(settings: unknown): RateLimits {
  return parseTargets(settings, toRate);
}

/** Parses a subtree that has the layout of `rates`. */
export function parseTargets<T>(
  settings: unknown,
  parse: (fields: unknown) => T | undefined,
): Readonly<Record<RateTarget['kind'], ReadonlyMap<string, T>>> {
  const limits = { queue: new Map<string, T>(), handler: new Map<string, T>(), key: new Map<string, T>() };
  for (const kind of ['queue', 'handler', 'key'] as const) {
    const add = (name: string, value: unknown) => {
      const parsed = parse(value);
      if (parsed !== undefined) limits[kind].set(name, parsed);
    };
    for (const [name, value] of entriesAt(settings, `${kind}s`)) {
      add(name, value);
      if (kind === 'key') for (const [one, own] of entriesAt(value, 'of')) add(`${name}:${one}`, own);
    }
  }
  return limits;
}

function entriesAt(parent: unknown, folder: string): readonly (readonly [string, unknown])[] {
  const found: unknown = typeof parent === 'object' && parent !== null ? Reflect.get(parent, folder) : undefined;
  if (typeof found !== 'object' || found === null) return [];
  return Object.entries(found).map(([name, value]) => [decodeConfigName(name), value]);
}

/** Returns a string that identifies a bucket. */
export function toBucketId({ kind, name }: RateTarget): string {
  return `${kind}:${name}`;
}

/** Reverses `toBucketId`. */
export function parseBucketId(id: string): RateTarget | undefined {
  const kind = id.slice(0, id.indexOf(':'));
  const isKind = kind === 'queue' || kind === 'handler' || kind === 'key';
  return isKind ? { kind, name: id.slice(kind.length + 1) } : undefined;
}

/** Returns the znode that stores the usage of a bucket. */
export function throttlePath(layout: Layout, bucketId: string): string {
  return `${layout.throttles}/${bucketOfName(bucketId)}/${escapeName(bucketId)}`;
}

/** Encodes the usage of a bucket. Its time is the znode's `mtime`, so a write that is delayed stays correct. */
export function encodeThrottle({ used, rate }: Omit<RateUsage, 'at'>): Buffer {
  return Buffer.from(JSON.stringify({ v: 1, used, ...rate }));
}

/** Decodes the usage of a bucket. Returns undefined if the record is damaged. */
export function decodeThrottle(data: Buffer | null, mtime: number): RateUsage | undefined {
  const record: { readonly used?: unknown } = Object(tryParseJson(data));
  const rate = toRate(record);
  return rate && typeof record.used === 'number' ? { used: record.used, at: mtime, rate } : undefined;
}
