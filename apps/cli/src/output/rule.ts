import { formatExactDuration } from '@reeve/base';
import type { Schedule } from '@reeve/sdk';

/** Formats a schedule's rule on one line: `30 2 * * * Europe/Berlin`, `every 10m`. */
export function describeRule({ cron, everyMs, phaseMs, timeZone }: Schedule): string {
  if (everyMs > 0)
    return `every ${formatExactDuration(everyMs)}${phaseMs === 0 ? '' : ` + ${formatExactDuration(phaseMs)}`}`;
  return `${cron.join(' | ')}  ${timeZone}`;
}
