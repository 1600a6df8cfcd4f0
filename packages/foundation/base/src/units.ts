/** Milliseconds per duration unit. */
export const DURATION_UNITS = { ms: 1, s: 1_000, m: 60_000, h: 3_600_000, d: 86_400_000 } as const;

const DURATION_PART = /(\d+(?:\.\d+)?)(ms|s|m|h|d)/gy;

/** Parses a duration such as `500ms`, `10s`, `1h30m` or `0` into milliseconds. Returns undefined if it is invalid. */
export function parseDurationMs(text: string): number | undefined {
  if (text === '0') return 0;
  let ms = 0;
  let length = 0;
  for (const [part, count, unit] of text.matchAll(DURATION_PART)) {
    ms += Number(count) * DURATION_UNITS[unit as keyof typeof DURATION_UNITS];
    length += part.length;
  }
  return length === text.length && length > 0 ? Math.round(ms) : undefined;
}

/** Parses a size such as `512`, `512M` or `1.5 GiB` into mebibytes. Returns undefined if it is invalid. */
export function parseMebibytes(text: string): number | undefined {
  const [, count, unit = 'M'] = /^(\d+(?:\.\d+)?)\s*([MG])?i?B?$/i.exec(text) ?? [];
  return count === undefined ? undefined : Math.round(Number(count) * (unit.toUpperCase() === 'G' ? 1024 : 1));
}

/** Longer durations are almost certainly typos. */
export const DURATION_MS_MAX = 3650 * DURATION_UNITS.d;
