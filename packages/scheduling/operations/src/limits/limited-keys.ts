import type { Coordination, RequestOptions } from '@reeve/client';
import { readRateLimits } from '@reeve/sdk-core/settings/rate-settings';
import { readKeyLimits } from '@reeve/sdk-core/waiting/limits';
import { releaseHolds, ThrottleReader } from '@reeve/task-store';
import { findNamedKeys, flattenKeyLimits, type Layout } from '@reeve/tasks';

/** Lists the keys and key families that have a concurrency limit or a rate limit, or that a handler holds. */
export async function listLimitedKeys(client: Coordination, layout: Layout, request: RequestOptions) {
  const [families, rates, holds] = await Promise.all([
    readKeyLimits(client, layout, request),
    readRateLimits(client, layout, request),
    new ThrottleReader(client, layout, request).readHolds(),
  ]);
  const limits = flattenKeyLimits(families);
  const current = holds.filter(({ until }) => until > Date.now()).sort((a, b) => a.until - b.until);
  const held = new Map(current.map(({ key, until }) => [key, until]));
  const keys = new Set([...limits.keys(), ...rates.key.keys(), ...held.keys()]);
  return [...keys]
    .sort()
    .map((key) => ({ key, limit: limits.get(key), rate: rates.key.get(key), heldUntil: held.get(key) }));
}

/** Ends the holds of a key, or of all keys of a family. Returns whether there were any. */
export async function releaseKey(
  client: Coordination,
  layout: Layout,
  { key, ...request }: RequestOptions & { readonly key: string },
): Promise<boolean> {
  const all = await new ThrottleReader(client, layout, request).readHolds();
  const holds = all.filter((hold) => findNamedKeys(key, [hold.key]).length > 0);
  await releaseHolds(client, holds, request);
  return holds.length > 0;
}
