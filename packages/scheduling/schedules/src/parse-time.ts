import { findTimeAdvice, stripZoneAnnotations, toDateIfTemporal, toTemporalText } from '@reeve/base';
import { CalendarError } from './calendar-error.ts';
import { toInstant } from './cron-tick.ts';
import type { OffsetAt } from './time-zone.ts';

/** `2026-12-31`, `2026-12-31 23:00`, `2026-12-31T23:00:00Z`, `…+01:00`. */
const MOMENT = /^(\d{4}-\d\d-\d\d)(?:[T ](\d\d:\d\d(?::\d\d(?:\.\d{1,9})?)?)\s?(Z|[+-]\d\d:?\d\d)?)?$/i;

/** March 1973. A smaller number is a year, a date without dashes or a timestamp in seconds. */
const TIMESTAMP_MIN = 1e11;

/**
 * Parses a time into milliseconds since the epoch. A string without a UTC offset is local time in the zone, and a date
 * is its midnight.
 *
 * @throws CalendarError
 */
export function parseTime(moment: Date | number | string, offsetAt: OffsetAt): number {
  if (typeof moment === 'number' && moment > 0 && moment < TIMESTAMP_MIN) {
    const reason = `a number is read as milliseconds since 1970, which gives ${new Date(moment).toISOString()}; write a date such as 2026-12-31`;
    throw new CalendarError({ code: 'moment_invalid', text: String(moment), reason });
  }
  const time = toDateIfTemporal(moment);
  const advice = typeof time === 'string' ? undefined : findTimeAdvice(time);
  if (advice !== undefined) throw new CalendarError({ code: 'moment_invalid', text: String(moment), reason: advice });
  const text = toTemporalText(time);
  const ms = typeof text === 'string' ? read(stripZoneAnnotations(text.trim()), offsetAt) : new Date(text).getTime();
  if (ms !== undefined && !Number.isNaN(ms)) return ms;
  const reason = 'expected a date or time such as 2026-12-31, 2026-12-31T23:00 or 2026-12-31T23:00:00Z';
  throw new CalendarError({ code: 'moment_invalid', text: String(moment), reason });
}

function read(text: string, offsetAt: OffsetAt): number | undefined {
  const [, date, time = '00:00', distance] = MOMENT.exec(text) ?? [];
  const wall = Date.parse(`${date}T${time}Z`);
  // `Date` would roll the 31st of a 30-day month over into the next month.
  if (Number.isNaN(wall) || new Date(wall).toISOString().slice(0, 10) !== date) return undefined;
  return distance === undefined
    ? toInstant(wall, offsetAt).tick
    : Date.parse(`${date}T${time}${distance.toUpperCase()}`);
}
