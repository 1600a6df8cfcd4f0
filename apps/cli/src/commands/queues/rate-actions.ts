import type { Coordination } from '@reeve/client';
import { usageError } from '@reeve/command/cli-error';
import type { Context } from '@reeve/command/context';
import { localIdentity } from '@reeve/command/input/local-identity';
import type { Column } from '@reeve/command/output/table';
import { readRateLimits, removeRateLimit, setRateLimit } from '@reeve/sdk/following';
import { formatRate, type Layout, type Rate, type RateTarget } from '@reeve/tasks';
import type { RawRate } from './rate-options.ts';

/** The JSON fields of a rate limit. */
export interface RateFields {
  readonly rate?: string;
  readonly burst?: number;
}

interface RateUpdate extends RawRate {
  readonly client: Coordination;
  readonly layout: Layout;
  readonly target: RateTarget;
}

/** Applies `--rate` and `--burst` to one target. `--burst` alone keeps the current rate. */
export async function updateRate(
  { signal }: Context,
  { client, layout, target, rate, burst }: RateUpdate,
): Promise<RateFields> {
  if (rate === undefined && burst === undefined) return {};
  const change = { target, by: localIdentity(), signal };
  if (rate === 'none') {
    if (burst !== undefined) throw usageError('--burst cannot be combined with --rate none');
    await removeRateLimit(client, layout, change);
    return {};
  }
  const base = rate ?? (await readRateLimits(client, layout, { signal }))[target.kind].get(target.name);
  if (base === undefined)
    throw usageError(
      `--burst requires --rate, because ${target.kind} ${target.name} has no rate limit`,
      'Example: --rate 10/s --burst 1.',
    );
  const wanted = { ...base, burst: burst ?? base.burst };
  await setRateLimit(client, layout, { ...change, rate: wanted });
  return toRateFields(wanted);
}

export function toRateFields(rate: Rate | undefined): RateFields {
  return rate === undefined ? {} : { rate: formatRate(rate), burst: rate.burst };
}

/** Formats the line that confirms a change. */
export function formatUpdate(name: string, fields: RateFields): string {
  return `${name}  updated${fields.rate === undefined ? '' : `: ${formatRateFields(fields)}`}`;
}

export const RATE_COLUMN: Column<RateFields> = { head: 'RATE', text: formatRateFields, isOptional: true };

function formatRateFields({ rate, burst }: RateFields): string {
  return rate === undefined ? '' : `${rate}, burst ${burst}`;
}
