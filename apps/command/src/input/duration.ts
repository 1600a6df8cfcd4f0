import { DURATION_MS_MAX, formatDuration, isNegativeDuration, parseDurationMs } from '@reeve/base';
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

/** Formats how long a step took, or `-` if it has not finished. */
export function formatElapsed({
  startedAt,
  finishedAt,
}: Partial<Record<'startedAt' | 'finishedAt', number | undefined>>): string {
  return startedAt === undefined || finishedAt === undefined
    ? '-'
    : formatDuration(Math.max(0, finishedAt - startedAt));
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
