import type { Schedule } from '@reeve/sdk';

const UNITS = [
  ['d', 86_400_000],
  ['h', 3_600_000],
  ['m', 60_000],
  ['s', 1_000],
  ['ms', 1],
] as const;

/** Formats a schedule's rule on one line: `30 2 * * * Europe/Berlin`, `every 10m`. */
export function describeRule({ cron, everyMs, phaseMs, timeZone }: Schedule): string {
  if (everyMs > 0)
    return `every ${formatExactDuration(everyMs)}${phaseMs === 0 ? '' : ` + ${formatExactDuration(phaseMs)}`}`;
  return `${cron.join(' | ')}  ${timeZone}`;
}

/** Formats a duration exactly, in the syntax of options: `1h30m`. */
export function formatExactDuration(ms: number): string {
  let left = ms;
  const parts = UNITS.map(([unit, size]) => {
    const count = Math.floor(left / size);
    left -= count * size;
    return count === 0 ? '' : `${count}${unit}`;
  });
  return parts.join('') || '0';
}
