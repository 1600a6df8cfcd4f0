import { quote, usageError } from '../cli-error.ts';
import { optionValue } from './option-value.ts';

const UNITS = { ms: 1, s: 1_000, m: 60_000, h: 3_600_000, d: 86_400_000 } as const;
type Unit = keyof typeof UNITS;

const PART = /(\d+(?:\.\d+)?)(ms|s|m|h|d)/gy;
/** Longer durations are almost certainly typos. */
export const DURATION_MS_MAX = 3650 * UNITS.d;

/** Parses a duration to milliseconds: `500ms`, `10s`, `5m`, `2h`, `1d`, a combination such as `1h30m`, or `0`. */
export function parseDuration(text: string): number {
  const ms = text === '0' ? 0 : sumOfParts(text);
  if (ms === undefined) throw usageError(`Invalid duration ${quote(text)}`, 'Examples: 500ms, 10s, 5m, 2h, 1h30m.');
  if (ms > DURATION_MS_MAX)
    throw usageError(`Duration ${quote(text)} exceeds the maximum of ten years`, 'Use a shorter duration.');
  return Math.round(ms);
}

function sumOfParts(text: string): number | undefined {
  PART.lastIndex = 0;
  let ms = 0;
  let end = 0;
  for (let part = PART.exec(text); part !== null; part = PART.exec(text)) {
    ms += Number(part[1]) * UNITS[part[2] as Unit];
    end = PART.lastIndex;
  }
  return end === text.length && end > 0 ? ms : undefined;
}

/** Formats a duration with at most two units: `12 ms`, `3.4 s`, `2m 05s`, `5h 20m`, `3d 4h`. */
export function formatDuration(ms: number): string {
  if (ms < 1_000) return `${Math.round(ms)} ms`;
  if (ms < UNITS.m - 50) return `${(ms / 1_000).toFixed(1)} s`;
  const seconds = Math.round(ms / 1_000);
  if (seconds < 3_600) return `${Math.floor(seconds / 60)}m ${pad(seconds % 60)}s`;
  const minutes = Math.round(ms / UNITS.m);
  if (minutes < 1_440) return `${Math.floor(minutes / 60)}h ${pad(minutes % 60)}m`;
  const hours = Math.round(ms / UNITS.h);
  return `${Math.floor(hours / 24)}d ${hours % 24}h`;
}

function pad(count: number): string {
  return String(count).padStart(2, '0');
}

/** Parser for a duration option. */
export const duration = optionValue(parseDuration);

/** Heartbeats cannot keep a shorter session alive. */
const SESSION_MS_MIN = 100;

/** Parser for a session timeout option. */
export const sessionDuration = optionValue((text) => {
  const ms = parseDuration(text);
  if (ms >= SESSION_MS_MIN) return ms;
  throw usageError(
    `Session timeout ${quote(text)} is too short`,
    `The minimum is ${SESSION_MS_MIN}ms; several seconds are recommended.`,
  );
});
