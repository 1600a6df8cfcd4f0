// The console's pages bundle this module, so it imports nothing.

/** Milliseconds per unit in which durations are formatted. */
export const DURATION_UNITS = { ms: 1, s: 1_000, m: 60_000, h: 3_600_000, d: 86_400_000 } as const;

const UNIT_SPELLINGS: readonly (readonly [RegExp, number])[] = [
  [/^(ms|msecs?|millis|milliseconds?)$/i, DURATION_UNITS.ms],
  [/^(s|secs?|seconds?)$/i, DURATION_UNITS.s],
  // Not "M", which may mean a month.
  [/^m$/, DURATION_UNITS.m],
  [/^(mins?|minutes?)$/i, DURATION_UNITS.m],
  [/^(h|hrs?|hours?)$/i, DURATION_UNITS.h],
  [/^(d|days?)$/i, DURATION_UNITS.d],
  [/^(w|wks?|weeks?)$/i, 7 * DURATION_UNITS.d],
  [/^(mos?|months?)$/i, 30 * DURATION_UNITS.d],
  [/^(y|yrs?|years?)$/i, 365 * DURATION_UNITS.d],
];

const DURATION_PART = /(\d+(?:\.\d+)?|\.\d+)\s*([a-z]+)\s*/giy;

/** ISO 8601 without months and years, as `Temporal.Duration` writes it. */
const ISO_DURATION = /^P(?!$)(?:(\d+)W)?(?:(\d+)D)?(?:T(?!$)(?:(\d+)H)?(?:(\d+)M)?(?:(\d+(?:\.\d+)?)S)?)?$/;

/**
 * Parses a duration such as `500ms`, `5min`, `1h 30m`, `2 weeks`, `PT30S` or `0` into milliseconds. A month is 30 days,
 * and a year 365, but ISO 8601 may have neither. Returns undefined if it is invalid.
 */
export function parseDurationMs(text: string): number | undefined {
  const trimmed = text.trim();
  if (trimmed === '0') return 0;
  if (trimmed.startsWith('P')) return parseIsoDurationMs(trimmed);
  let ms = 0;
  let length = 0;
  for (const [part, count, unit = ''] of trimmed.matchAll(DURATION_PART)) {
    const [, unitMs] = UNIT_SPELLINGS.find(([spellings]) => spellings.test(unit)) ?? [];
    if (unitMs === undefined) return undefined;
    ms += Number(count) * unitMs;
    length += part.length;
  }
  return length === trimmed.length && length > 0 ? Math.round(ms) : undefined;
}

function parseIsoDurationMs(text: string): number | undefined {
  const [isMatch, weeks = 0, days = 0, hours = 0, minutes = 0, seconds = 0] = ISO_DURATION.exec(text) ?? [];
  if (isMatch === undefined) return undefined;
  const totalMinutes = ((Number(weeks) * 7 + Number(days)) * 24 + Number(hours)) * 60 + Number(minutes);
  // Multiplying would round 2.007 seconds up to 2,008 ms.
  return totalMinutes * DURATION_UNITS.m + Math.ceil(Number(`${seconds}e3`));
}

/** Formats a duration for people, rounded to at most two units: `12 ms`, `3.4 s`, `2 min 5 s`, `5 h 20 min`, `3 d`. */
export function formatDuration(ms: number): string {
  if (Math.round(ms) < 1_000) return `${Math.round(ms)} ms`;
  if (Math.round(ms / 100) < 600) return `${Math.round(ms / 100) / 10} s`;
  const [seconds, minutes] = [Math.round(ms / DURATION_UNITS.s), Math.round(ms / DURATION_UNITS.m)];
  if (seconds < 3_600) return formatTwoUnits(seconds, 60, ['min', 's']);
  if (minutes < 1_440) return formatTwoUnits(minutes, 60, ['h', 'min']);
  return formatTwoUnits(Math.round(ms / DURATION_UNITS.h), 24, ['d', 'h']);
}

function formatTwoUnits(count: number, perLarge: number, [large, small]: readonly [string, string]): string {
  const rest = count % perLarge;
  return `${Math.floor(count / perLarge)} ${large}${rest === 0 ? '' : ` ${rest} ${small}`}`;
}

/** Formats a duration exactly, as `parseDurationMs` reads it: `1h30m`. */
export function formatExactDuration(ms: number): string {
  let left = ms;
  const parts = Object.entries(DURATION_UNITS)
    .reverse()
    .map(([unit, size]) => {
      const count = Math.floor(left / size);
      left -= count * size;
      return count === 0 ? '' : `${count}${unit}`;
    });
  return parts.join('') || '0';
}

/** Expresses a duration in the largest unit that divides it. */
export function toLargestUnit(ms: number): { readonly count: number; readonly unit: string } {
  const [unit, size] = Object.entries(DURATION_UNITS).findLast(([, one]) => ms % one === 0) ?? ['ms', 1];
  return { count: ms / size, unit };
}

/** Whether a duration is below zero, as `dueAt - now` is once that time has passed. */
export function isNegativeDuration(value: unknown): boolean {
  if (typeof value === 'string') return value.startsWith('-') && parseDurationMs(value.slice(1)) !== undefined;
  return typeof value === 'number' && value < 0 && Number.isFinite(value);
}

export const MEBIBYTE = 1024 * 1024;

/** Formats a size in whole mebibytes: `512 MiB`. */
export function formatMebibytes(bytes: number): string {
  return `${Math.round(bytes / MEBIBYTE)} MiB`;
}

/** A bare "k" is left out, because it may mean a thousand. */
const SIZE = /^(\d+(?:\.\d+)?|\.\d+)\s*(B|KB|KiB?|[MGT]i?B?)?$/i;
const MEBIBYTES = { B: 2 ** -20, K: 2 ** -10, M: 1, G: 2 ** 10, T: 2 ** 20 } as const;

/**
 * Parses a size such as `512`, `512M`, `1.5 GiB` or `1T` into whole mebibytes. Returns undefined if it is invalid, or would
 * be rounded to 0, which often means no limit.
 */
export function parseMebibytes(text: string): number | undefined {
  const [, count, unit = 'M'] = SIZE.exec(text.trim()) ?? [];
  const mebibytes = Number(count) * MEBIBYTES[unit.charAt(0).toUpperCase() as keyof typeof MEBIBYTES];
  return mebibytes === 0 || mebibytes >= 0.5 ? Math.round(mebibytes) : undefined;
}

/** Longer durations are almost certainly typos. */
export const DURATION_MS_MAX = 3650 * DURATION_UNITS.d;
