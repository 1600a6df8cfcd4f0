import { DURATION_MS_MAX, DURATION_UNITS, isNegativeDuration, parseDurationMs } from '@reeve/base';
import { quote, usageError } from '../cli-error.ts';
import { optionValue } from './option-value.ts';

/** Parses a duration to milliseconds: `500ms`, `10s`, `5m`, `2h`, `1d`, a combination such as `1h30m`, or `0`. */
export function parseDuration(text: string): number {
  const ms = parseDurationMs(text);
  if (ms === undefined)
    throw usageError(`Invalid duration ${quote(text)}`, 'Examples: 500ms, 10s, 5m, 1h30m, 7d, 2w, 6mo, 1y.');
  if (ms > DURATION_MS_MAX)
    throw usageError(`Duration ${quote(text)} exceeds the maximum of ten years`, 'Use a shorter duration.');
  return ms;
}

/** Formats a duration with at most two units: `12 ms`, `3.4 s`, `2m 05s`, `5h 20m`, `3d 4h`. */
export function formatDuration(ms: number): string {
  if (ms < 1_000) return `${Math.round(ms)} ms`;
  if (ms < DURATION_UNITS.m - 50) return `${(ms / 1_000).toFixed(1)} s`;
  const seconds = Math.round(ms / 1_000);
  if (seconds < 3_600) return `${Math.floor(seconds / 60)}m ${pad(seconds % 60)}s`;
  const minutes = Math.round(ms / DURATION_UNITS.m);
  if (minutes < 1_440) return `${Math.floor(minutes / 60)}h ${pad(minutes % 60)}m`;
  const hours = Math.round(ms / DURATION_UNITS.h);
  return `${Math.floor(hours / 24)}d ${hours % 24}h`;
}

/** Formats how long a step took, or `-` if it has not finished. */
export function formatElapsed({
  startedAt,
  finishedAt,
}: Partial<Record<'startedAt' | 'finishedAt', number | undefined>>): string {
  return startedAt === undefined || finishedAt === undefined
    ? '-'
    : formatDuration(Math.max(0, finishedAt - startedAt));
}

function pad(count: number): string {
  return String(count).padStart(2, '0');
}

export const duration = optionValue(parseDuration);

/** Parser for a delay, which a script may have computed from a time that has passed. */
export const delayDuration = optionValue((text) => (isNegativeDuration(text) ? 0 : parseDuration(text)));

/** Parser for a deadline option. Elsewhere 0 means no limit, but a deadline of 0 would end every task at once. */
export const deadlineDuration = optionValue((text) => {
  const ms = parseDuration(text);
  if (ms > 0) return ms;
  throw usageError(`Deadline ${quote(text)} must be longer than 0`, 'Omit the option for no deadline.');
});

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
