import { CalendarError } from './calendar-error.ts';

/** Returns a zone's UTC offset at an instant, in milliseconds. */
export type OffsetAt = (instant: number) => number;

/** Only IANA names are accepted, because abbreviations and fixed offsets ignore daylight saving time. */
const NAME = /^(UTC|[A-Za-z]+(\/[A-Za-z0-9_+-]+)+)$/;
const ADVICE =
  'use an IANA name such as Europe/Berlin or UTC; abbreviations and fixed offsets ignore daylight saving time';
const FORMAT = {
  hourCycle: 'h23',
  year: 'numeric',
  month: 'numeric',
  day: 'numeric',
  hour: 'numeric',
  minute: 'numeric',
  second: 'numeric',
} as const;
const DAY_MS = 86_400_000;
/** Since 1972, offsets change only on a quarter of an hour. */
const QUARTER_MS = 900_000;
const CACHED_OFFSETS_MAX = 4_096;

/** Caches the zones in use. */
const zones = new Map<string, OffsetAt>();

/** Returns the offset function of a zone, from the data of this Node.js version. @throws CalendarError */
export function timeZone(name: string): OffsetAt {
  const known = zones.get(name);
  if (known !== undefined) return known;
  if (!NAME.test(name))
    throw new CalendarError({ code: 'time_zone_unknown', text: name, reason: suggestZone(name) ?? ADVICE });
  const found = name === 'UTC' ? () => 0 : offsets(createFormat(name));
  zones.set(name, found);
  return found;
}

/** Corrects the letter case of a zone name. */
export function zoneName(text: string): string {
  const name = text.trim();
  if (/^utc$/i.test(name)) return 'UTC';
  return Intl.supportedValuesOf('timeZone').find((zone) => zone.toLowerCase() === name.toLowerCase()) ?? name;
}

/** Suggests the zone of a city: America/New_York for `new york`. */
function suggestZone(text: string): string | undefined {
  const city = `/${text.trim().replaceAll(' ', '_').toLowerCase()}`;
  const zone = Intl.supportedValuesOf('timeZone').find((one) => one.toLowerCase().endsWith(city));
  return zone === undefined ? undefined : `did you mean ${zone}?`;
}

function createFormat(name: string): Intl.DateTimeFormat {
  try {
    return new Intl.DateTimeFormat('en-US', { ...FORMAT, timeZone: name });
  } catch (cause) {
    throw new CalendarError(
      { code: 'time_zone_unknown', text: name, reason: `unknown time zone; ${ADVICE}` },
      { cause },
    );
  }
}

/** Caches offsets, because the formatter is by far the slowest part. */
function offsets(format: Intl.DateTimeFormat): OffsetAt {
  const cache = new Map<number, number>();
  const exactly = (instant: number): number => {
    const known = cache.get(instant);
    if (known !== undefined) return known;
    if (cache.size >= CACHED_OFFSETS_MAX) cache.clear();
    const offset = toWallTime(format, instant) - instant;
    cache.set(instant, offset);
    return offset;
  };
  return (instant) => {
    const day = Math.floor(instant / DAY_MS) * DAY_MS;
    const offset = exactly(day);
    // No zone changes its offset and changes it back within one day.
    return offset === exactly(day + DAY_MS) ? offset : exactly(Math.floor(instant / QUARTER_MS) * QUARTER_MS);
  };
}

function toWallTime(format: Intl.DateTimeFormat, instant: number): number {
  const parts = new Map(format.formatToParts(instant).map(({ type, value }) => [type, Number(value)]));
  const part = (type: Intl.DateTimeFormatPartTypes) => parts.get(type) ?? 0;
  return Date.UTC(part('year'), part('month') - 1, part('day'), part('hour'), part('minute'), part('second'));
}
