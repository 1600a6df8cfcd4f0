import { type CronExpression, parseNewCron } from './cron-expression.ts';
import { nextCronTick } from './cron-tick.ts';
import { parseTime } from './parse-time.ts';
import { timeZone } from './time-zone.ts';

/** A cron rule and a time range. */
export interface TicksRequest {
  /** One or more cron expressions. */
  readonly cron: string | readonly string[];
  /** An IANA time zone. Default: `UTC`. */
  readonly timeZone?: string;
  /** The start, inclusive. A string without a UTC offset is local time in `timeZone`. */
  readonly from: Date | number | string;
  /** The end, exclusive. */
  readonly until: Date | number | string;
  /** Maximum number of ticks to return. Default: 10,000. */
  readonly countMax?: number;
}

const COUNT_MAX = 10_000;

/**
 * Lists the times at which a cron rule fires within a range, without a server. Throws a `CalendarError` for an invalid
 * rule.
 */
export function ticksBetween({
  cron,
  timeZone: zone = 'UTC',
  from,
  until,
  countMax = COUNT_MAX,
}: TicksRequest): Date[] {
  const offsetAt = timeZone(zone);
  const expressions = (typeof cron === 'string' ? [cron] : cron).map(parseNewCron);
  const next = (after: number) => nextOfAny(expressions, (expression) => nextCronTick(expression, offsetAt, after));
  const end = parseTime(until, offsetAt);
  const ticks: Date[] = [];
  for (let tick = next(parseTime(from, offsetAt) - 1); tick !== undefined && tick < end; tick = next(tick)) {
    if (ticks.length >= countMax) break;
    ticks.push(new Date(tick));
  }
  return ticks;
}

/** Returns the earliest next tick of several expressions, if any. */
export function nextOfAny(
  expressions: readonly CronExpression[],
  next: (expression: CronExpression) => number | undefined,
): number | undefined {
  const ticks = expressions.map(next).filter((tick) => tick !== undefined);
  return ticks.length === 0 ? undefined : Math.min(...ticks);
}
