const SECONDS = /^\d+(\.\d+)?$/;
/** A repeated header, which `Headers.get` joins with commas. */
const SECONDS_LIST = /^\d+(\s*,\s*\d+)+$/;
/** `Date.parse` alone finds a date in almost any text that contains a number. */
const DATE_WITH_ZONE =
  /^(?:[a-z]{3,9},? .*\d:\d\d:\d\d ?(?:GMT|UTC|[+-]\d{4})|\d{4}-\d\d-\d\dT.*(?:Z|[+-]\d\d:\d\d))$/i;
/** The obsolete `asctime` form of an HTTP date, which is in GMT without saying so. */
const ASCTIME = /^[a-z]{3} [a-z]{3} +\d\d? \d\d:\d\d:\d\d \d{4}$/i;

/**
 * Converts the value of a `Retry-After` header, in seconds or as a date, to milliseconds from `now`. A past date gives 0.
 * Returns undefined if the value is invalid.
 */
export function parseRetryAfterMs(header: string, now: number): number | undefined {
  const text = header.trim();
  if (SECONDS.test(text)) return Math.round(Number(text) * 1_000);
  if (SECONDS_LIST.test(text)) return Math.max(...text.split(',').map(Number)) * 1_000;
  const date = ASCTIME.test(text) ? `${text} GMT` : text;
  const at = ASCTIME.test(text) || DATE_WITH_ZONE.test(text) ? Date.parse(date) : Number.NaN;
  return Number.isNaN(at) ? undefined : Math.max(0, at - now);
}
