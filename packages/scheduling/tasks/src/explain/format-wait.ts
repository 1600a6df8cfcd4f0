import { formatDuration } from '@reeve/base';

/** Formats the time until an event in whole seconds. */
export function formatWait(ms: number): string {
  return ms < 1_000 ? 'under 1 s' : formatDuration(Math.round(ms / 1_000) * 1_000);
}
