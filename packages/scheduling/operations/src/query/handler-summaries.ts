import type { WorkerSummary } from '@reeve/sdk-core/waiting/membership-reader';
import type { QueuePause } from '@reeve/tasks';

/** A handler that is loaded by workers or is paused. */
export interface HandlerSummary {
  readonly handler: string;
  /** The number of workers that have loaded it. */
  readonly workers: number;
  readonly paused?: QueuePause;
}

/** Summarizes all known handlers, sorted by name. */
export function handlersOf(
  workers: readonly WorkerSummary[],
  pauses: ReadonlyMap<string, QueuePause>,
): readonly HandlerSummary[] {
  const counts = new Map([...pauses.keys()].map((handler) => [handler, 0]));
  for (const { record } of workers)
    for (const handler of new Set(record?.handlers)) counts.set(handler, (counts.get(handler) ?? 0) + 1);
  return [...counts]
    .toSorted(([a], [b]) => (a < b ? -1 : 1))
    .map(([handler, count]) => {
      const paused = pauses.get(handler);
      return { handler, workers: count, ...(paused && { paused }) };
    });
}
