import { CalendarError } from './calendar-error.ts';

/** Returns a zone's UTC offset at an instant, in milliseconds. */
export type OffsetAt = (instant: number) => number;

/** Only IANA names are accepted, because abbreviations and fixed offsets ignore daylight saving time. */
const NAME = /^(UTC|[A-Za-z]+(\/[A-Za-z0-9_+-]+)+)$/;
const ADVICE =
  'use an IANA name such as Europe/Berlin or UTC; abbreviations and fixed offsets ignore daylight saving time';
const DAY_MS = 86_400_000;
const CACHED_OFFSETS_MAX = 4_096;

/** Caches the zones in use. */
const zones = new Map<string, OffsetAt>();

/** Returns the offset function of a zone, from the data of this Node.js version. @throws CalendarError */
export function timeZone(name: string): OffsetAt {
  const known = zones.get(name);
  if (known !== undefined) return known;
  if (!NAME.test(name))
    throw new CalendarError({ code: 'time_zone_unknown', text: name, reason: suggestZone(name) ?? ADVICE });
  const found = name === 'UTC' ? () => 0 : offsets(name);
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

function readOffset(name: string, instant: number): number {
  try {
    return Temporal.Instant.fromEpochMilliseconds(Math.floor(instant)).toZonedDateTimeISO(name).offsetNanoseconds / 1e6;
  } catch (cause) {
    throw new CalendarError(
      { code: 'time_zone_unknown', text: name, reason: `unknown time zone; ${ADVICE}` },
      { cause },
    );
  }
}

/** Caches the offset at each midnight, because reading one is by far the slowest part of finding a tick. */
function offsets(name: string): OffsetAt {
  const cache = new Map([[0, readOffset(name, 0)]]);
  const atMidnight = (day: number): number => {
    if (cache.size >= CACHED_OFFSETS_MAX) cache.clear();
    return cache.getOrInsertComputed(day, () => readOffset(name, day * DAY_MS));
  };
  return (instant) => {
    const day = Math.floor(instant / DAY_MS);
    const offset = atMidnight(day);
    // No zone changes its offset and changes it back within one day.
    return offset === atMidnight(day + 1) ? offset : readOffset(name, instant);
  };
}
