// Temporal objects are read through their ISO 8601 text, which is also their JSON form. That works across realms, with
// polyfills, and in runtimes without Temporal.
import { parseDurationMs } from './units.ts';

/** Returns the ISO 8601 text of a Temporal object, and any other value unchanged. */
export function toTemporalText<T>(value: T): T | string {
  const isTemporal = typeof value === 'object' && Object.prototype.toString.call(value).startsWith('[object Temporal.');
  return isTemporal ? String(value) : value;
}

/** Converts a number, a duration string or a `Temporal.Duration` to milliseconds. Returns undefined for anything else. */
export function toDurationMs(value: unknown): number | undefined {
  if (typeof value === 'number') return value;
  const text = toTemporalText(value);
  return typeof text === 'string' ? parseDurationMs(text) : undefined;
}

/** Returns the fix for a `Temporal.Duration`, or its text, that has months or years. */
export function findDurationAdvice(value: unknown): string | undefined {
  const text = toTemporalText(value);
  if (typeof text !== 'string' || !/^-?P\d+[YM]/.test(text)) return undefined;
  return 'Months and years have no fixed length. Use days, such as Temporal.Duration.from({ days: 30 }).';
}

/** Returns the fix for a `Temporal.PlainDate` or `Temporal.PlainDateTime`, or its text. */
export function findTimeAdvice(value: unknown): string | undefined {
  const text = toTemporalText(value);
  if (typeof text !== 'string' || !/^\d{4}-\d\d-\d\d(T[\d:.]+)?(\[u-ca=[\w-]+\])?$/.test(text)) return undefined;
  const example = text === value ? "'2030-01-31T09:00:00+01:00'" : ".toZonedDateTime('Europe/Berlin')";
  return `Add a time zone, as in ${example}.`;
}

/** Converts a `Temporal.Instant` or `Temporal.ZonedDateTime` to a `Date`. Returns any other value unchanged. */
export function toDateIfTemporal<T>(value: T): T | Date {
  if (toTemporalText(value) === value) return value;
  const ms = (value as { readonly epochMilliseconds?: number }).epochMilliseconds;
  return ms === undefined ? value : new Date(ms);
}

/** Removes the time zone and calendar from the text of a `Temporal.ZonedDateTime`. Its offset determines the time. */
export function stripZoneAnnotations(text: string): string {
  return text.replace(/(?<=Z|[+-]\d\d:\d\d)(?:\[[\w!=/+:-]{1,64}\]){1,2}$/, '');
}
