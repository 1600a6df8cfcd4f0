import { describe, type EndedTask, faultsOf } from '../e2e/faults-of.ts';

/** Returns the violations of a task in a cluster whose processes were stopped gracefully. */
export function orderlyFaultsOf(task: EndedTask, cutShort: ReadonlySet<string>): readonly string[] {
  const faults = [...faultsOf(task)];
  const { starts, failures } = task.witnessed;
  if (task.status.outcome === 'lost') faults.push(`lost, though nobody was killed: ${describe(task)}`);
  if (starts.length > 1 + failures.length + timesCutShort(task, cutShort)) faults.push(`run twice: ${describe(task)}`);
  return faults;
}

/**
 * Counts a task's legitimate reruns. A stopping worker waits only for its drain timeout, and an attempt that is still
 * running then restarts elsewhere. Any other extra start, unless it follows a failure, is a double execution.
 */
export function timesCutShort({ witnessed }: EndedTask, cutShort: ReadonlySet<string>): number {
  const { starts, ends, failures, by } = witnessed;
  const hasEnded = (fence: number) => ends.includes(fence) || failures.includes(fence);
  return starts.filter((fence) => !hasEnded(fence) && cutShort.has(by.get(fence) ?? '')).length;
}

/** Returns the longest gap between consecutive `timesMs` (sorted) that overlaps the range from `fromMs` to `toMs`. */
export function longestGapMs(timesMs: readonly number[], { fromMs, toMs }: { fromMs: number; toMs: number }): number {
  let longest = 0;
  for (const [i, timeMs] of timesMs.entries()) {
    const previousMs = timesMs[i - 1];
    if (previousMs === undefined || timeMs < fromMs || previousMs > toMs) continue;
    longest = Math.max(longest, timeMs - previousMs);
  }
  return longest;
}
