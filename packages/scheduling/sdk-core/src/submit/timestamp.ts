import { stripZoneAnnotations, toTemporalText } from '@reeve/base';
import type { TemporalTime } from '../options/temporal-types.ts';

/** The latest time that a `Date` can hold. */
export const DATE_MS_MAX = 8.64e15;

/** A time without an offset would depend on the time zone of whichever process reads it. */
const ISO_TIME = /^(\d{4}-\d\d-\d\d)[T ](\d\d:\d\d(?::\d\d(?:\.\d+)?)?) ?(Z|[+-]\d\d:?\d\d)$/i;
/** Earlier than this, a number is more likely seconds or a date written as digits than milliseconds. */
const TIMESTAMP_MS_MIN = 1e11;

/** Converts a time to milliseconds since the epoch. Returns undefined if it is invalid. */
export function toTimestamp(time: Date | number | string | TemporalTime): number | undefined {
  if (typeof time === 'number')
    return Number.isInteger(time) && time >= TIMESTAMP_MS_MIN && time <= DATE_MS_MAX ? time : undefined;
  if (time instanceof Date) return Number.isNaN(time.getTime()) ? undefined : time.getTime();
  const text = toTemporalText(time);
  if (typeof text !== 'string') return undefined;
  const [, day, clock, offset = ''] = ISO_TIME.exec(stripZoneAnnotations(text.trim())) ?? [];
  const at = Date.parse(`${day}T${clock}${offset.toUpperCase()}`);
  // Date.parse() turns 30 February into a day in March.
  return Number.isNaN(at) || !new Date(`${day}T00:00Z`).toISOString().startsWith(`${day}`) ? undefined : at;
}
