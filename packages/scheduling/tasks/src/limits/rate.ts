import { DURATION_UNITS, parseDurationMs, toLargestUnit } from '@reeve/base';

/** A rate limit: a token bucket that holds `burst` tokens and gains `limit` of them per period. */
export interface Rate {
  /** The number of task starts, or units of cost, per period. */
  readonly limit: number;
  /** The period in milliseconds, at most one day. */
  readonly periodMs: number;
  /** How many may start at once after an idle time. */
  readonly burst: number;
}

/** The highest limit, burst and cost. */
export const RATE_AMOUNT_MAX = 1_000_000_000;

/** The longest period. */
export const RATE_PERIOD_MS_MAX = DURATION_UNITS.d;

const RATE = /^([1-9]\d{0,2}(?:[,_]\d{3})+|\d+(?:\.\d+)?)\s*(?:\/|\sper\s)\s*(\S.*)$/i;
/** Many languages write ten thousand as 10.000. A computed fraction, such as 1.125, never ends in 0. */
const DOTTED_THOUSANDS = /^[1-9]\d{0,2}\.\d\d0$/;

/** Parses a rate such as `10/s`, `1,000/hour` or `5/30s`. Returns the problem, phrased as advice, if it is invalid. */
export function parseRate(text: string): Rate | string {
  const [, digits = '', period] = RATE.exec(text.trim()) ?? [];
  const count = Number(digits.replaceAll(/[,_]/g, ''));
  if (DOTTED_THOUSANDS.test(digits)) return `${digits} is ambiguous. Write ${digits.replace('.', '')} or ${count}.`;
  const parsedMs = period === undefined ? undefined : parsePeriodMs(period);
  if (parsedMs === undefined || parsedMs === 0) return 'Use a number per period, such as 10/s, 100/m, 5/30s or 1000/d.';
  if (count === 0) return 'The number must be greater than 0. To stop tasks, pause their queue or handler.';
  const limit = Math.max(1, count);
  const periodMs = Math.round((parsedMs * limit) / count);
  if (limit > RATE_AMOUNT_MAX) return `The number must be at most ${RATE_AMOUNT_MAX}.`;
  if (periodMs > RATE_PERIOD_MS_MAX) return 'The period must be at most one day, as in 1000/d.';
  return { limit, periodMs, burst: defaultBurst({ limit, periodMs }) };
}

function parsePeriodMs(text: string): number | undefined {
  return parseDurationMs(/^[a-z]+$/i.test(text) ? `1${text}` : text);
}

/** One second's worth, or one period's if that is shorter; at least 1. */
export function defaultBurst({ limit, periodMs }: Omit<Rate, 'burst'>): number {
  return Math.max(1, Math.floor((limit * Math.min(1_000, periodMs)) / periodMs));
}

/** Formats a rate as `parseRate` reads it, without its burst. */
export function formatRate({ limit, periodMs }: Omit<Rate, 'burst'>): string {
  const { count, unit } = toLargestUnit(periodMs);
  return `${limit}/${count === 1 ? '' : count}${unit}`;
}

/** Returns what a task or step pays to the bucket of one of its keys. */
export function costOfKey(cost: Readonly<Record<string, number>> | undefined, key: string): number {
  if (cost === undefined) return 1;
  const family = key.slice(0, key.indexOf(':'));
  return cost[key] ?? (Object.hasOwn(cost, family) ? cost[family] : undefined) ?? 1;
}

/** The tokens that were missing from a bucket at one time, and the rate that applied then. */
export interface RateUsage {
  /** More than the burst if a large cost has left debt. */
  readonly used: number;
  readonly at: number;
  readonly rate: Rate;
}

/** Absorbs rounding errors in fractions of tokens. */
export const TOKEN_EPSILON = 1e-7;

/** Returns the tokens that are missing at `now`, if `rate` has applied since the usage. */
export function usedAt(usage: RateUsage, rate: Rate, now: number): number {
  const kept = Math.min(usage.used, usedMaxAfterChange(usage, rate));
  return Math.max(0, kept - (Math.max(0, now - usage.at) * rate.limit) / rate.periodMs);
}

/** A change of the rate keeps a bucket's debt, and creates none: a lower burst at most empties the bucket. */
export function usedMaxAfterChange({ used, rate: before }: Omit<RateUsage, 'at'>, rate: Rate): number {
  return rate.burst + Math.max(0, used - before.burst);
}

export function isSameRate(a: Rate, b: Rate): boolean {
  return a.limit === b.limit && a.periodMs === b.periodMs && a.burst === b.burst;
}

/** Returns the milliseconds until a bucket can pay `cost`. A cost above the burst needs a full bucket. */
export function waitForTokens(rate: Rate, { used, cost }: { readonly used: number; readonly cost: number }): number {
  const missing = used + Math.min(cost, rate.burst) - rate.burst - TOKEN_EPSILON;
  return missing <= 0 || cost === 0 ? 0 : Math.ceil((missing * rate.periodMs) / rate.limit);
}

/**
 * Usage that refills within this time is not stored, and a new primary assumes it for every bucket. Fast limits thus cost
 * no writes, and a takeover delays no task by more than this.
 */
export const UNSTORED_MS_MAX = 1_000;

/** Returns the highest usage that needs no record. */
export function unstoredMax({ limit, periodMs, burst }: Rate): number {
  return Math.min(burst, (limit * UNSTORED_MS_MAX) / periodMs);
}
