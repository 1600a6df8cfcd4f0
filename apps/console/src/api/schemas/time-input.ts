import { DURATION_UNITS, parseDurationMs } from '@reeve/base/units';

/** The largest timestamp that fits into a task id. */
const TIME_MAX = 2 ** 48 - 1;

const AGO = / ago$/;
const CLOCK = String.raw`(\d{1,2}:\d\d)(:\d\d(?:\.\d{1,3})?)?`;
/** A "+" in a query string is decoded as a space, so accept both. */
const DATE = new RegExp(String.raw`^(\d{4}-\d\d-\d\d)(?:[T ]${CLOCK}( ?Z| ?[+-]\d\d:\d\d| \d\d:\d\d)?)?$`);
const DAY_AND_CLOCK = new RegExp(`^(?:(today|yesterday) )?${CLOCK}$`, 'i');

/** Time zone for times that do not name one. */
export type TimeZoneChoice = 'local' | 'utc';

/** The interval that a time denotes: an instant, or a whole second, minute or day. `to` is exclusive. */
export interface Span {
  readonly from: number;
  readonly to: number;
}

/** Example formats for error messages. */
export const TIME_FORMS = '30m, 2h or 7d ago, 02:47, yesterday 14:00, 2026-01-31, 2026-01-31T08:00:00Z';

/** Parses a time as people type it. Returns `undefined` for invalid text. */
export function parseTime(text: string, { now, clocks }: { readonly now: number; readonly clocks: TimeZoneChoice }) {
  const span = matchSpan(text.trim(), now, clocks);
  return span !== undefined && span.to <= TIME_MAX ? span : undefined;
}

/** Whether the text is a relative time such as `2h ago`. */
export function isRelativeTime(text: string): boolean {
  return parseDuration(text.trim().replace(AGO, '')) !== undefined;
}

/** Parses a duration such as `30s` or `2h` to milliseconds. Returns `undefined` for invalid text. */
export function parseDuration(text: string): number | undefined {
  // A bare 0 is a timestamp.
  const ms = text.trim() === '0' ? undefined : parseDurationMs(text);
  return ms !== undefined && ms <= TIME_MAX ? ms : undefined;
}

function matchSpan(text: string, now: number, clocks: TimeZoneChoice): Span | undefined {
  // Four digits are a year rather than a timestamp, and a bare year is not accepted.
  if (/^\d+$/.test(text) && text.length !== 4) return { from: Number(text), to: Number(text) };
  const agoMs = parseDuration(text.replace(AGO, ''));
  if (agoMs !== undefined) {
    const at = Math.max(0, now - agoMs);
    return { from: at, to: at };
  }
  // Match strictly, because `Date.parse` guesses: it reads "yesterday 1" as a day in 2001.
  const [, date, time, seconds = '', zone = ''] = DATE.exec(text) ?? [];
  if (date !== undefined)
    return time === undefined ? daySpan(date, clocks) : clockSpan(date, { time, seconds, zone }, clocks);
  if (/^(today|yesterday)$/i.test(text)) return daySpan(resolveDay(now, clocks, text), clocks);
  const [, day = 'today', clock, rest = ''] = DAY_AND_CLOCK.exec(text) ?? [];
  if (clock === undefined) return undefined;
  const typed = { time: clock, seconds: rest, zone: '' };
  const found = clockSpan(resolveDay(now, clocks, day), typed, clocks);
  // A time without a day means its most recent occurrence.
  const isFuture = found !== undefined && found.from > now && !text.includes(' ');
  return isFuture ? clockSpan(resolveDay(now, clocks, 'yesterday'), typed, clocks) : found;
}

function daySpan(date: string, clocks: TimeZoneChoice): Span | undefined {
  const [from, to] = [date, addDays(date, 1)].map((day) => toTimestamp(day, '00:00', clocks === 'utc' ? 'Z' : ''));
  return from === undefined || to === undefined ? undefined : { from, to };
}

interface Clock {
  readonly time: string;
  /** Includes the leading colon, or is empty. */
  readonly seconds: string;
  readonly zone: string;
}

function clockSpan(date: string, { time, seconds, zone }: Clock, clocks: TimeZoneChoice): Span | undefined {
  const where = zone === '' && clocks === 'utc' ? 'Z' : zone.trim().replace(/^(?=\d)/, '+');
  const from = toTimestamp(date, `${time.padStart(5, '0')}${seconds}`, where);
  return from === undefined ? undefined : { from, to: from + (seconds === '' ? DURATION_UNITS.m : DURATION_UNITS.s) };
}

function toTimestamp(date: string, time: string, zone: string): number | undefined {
  const at = Date.parse(`${date}T${time}${zone}`);
  // `Date.parse` would roll 30 February over into March.
  return Number.isNaN(at) || addDays(date, 0) !== date ? undefined : at;
}

function resolveDay(now: number, clocks: TimeZoneChoice, day: string): string {
  const offsetMs = clocks === 'utc' ? 0 : new Date(now).getTimezoneOffset() * DURATION_UNITS.m;
  const today = new Date(now - offsetMs).toISOString().slice(0, 10);
  return day.toLowerCase() === 'yesterday' ? addDays(today, -1) : today;
}

/** Adds days to an ISO date. Returns an empty string for an invalid date. */
function addDays(date: string, days: number): string {
  const at = new Date(Date.parse(`${date}T00:00Z`) + days * DURATION_UNITS.d);
  return Number.isNaN(at.getTime()) ? '' : at.toISOString().slice(0, 10);
}
