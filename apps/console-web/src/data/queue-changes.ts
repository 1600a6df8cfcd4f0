import type { QueueSummary } from '@reeve/console/answers';
import { formatDuration } from '@reeve/console/moment';
import { patch } from './api.ts';
import { Store } from './store.ts';

/** The last change and how to undo it. */
export interface LastChange {
  readonly text: string;
  /** Absent if the change cannot be undone. */
  readonly undo?: () => Promise<unknown>;
}

export const lastChange = new Store<LastChange | undefined>(undefined);

/** Default latency threshold. */
const LATE_MS = 5 * 60_000;

export interface QueueChange {
  readonly paused?: false | { readonly reason?: string };
  readonly limit?: false | number;
  readonly lateMs?: false | number;
}

/** Changes a queue's settings, and records how to undo it. @throws RequestError */
export async function changeQueue({ queue, paused, limit, lateMs }: QueueSummary, change: QueueChange): Promise<void> {
  const path = `/queues/${encodeURIComponent(queue)}`;
  const reason = paused?.reason === undefined ? {} : { reason: paused.reason };
  const before: QueueChange = {
    ...(change.paused !== undefined && { paused: paused !== undefined && reason }),
    ...(change.limit !== undefined && { limit: limit ?? false }),
    ...(change.lateMs !== undefined && { lateMs: lateMs ?? false }),
  };
  await patch(path, change);
  lastChange.set({ text: describeChange(queue, change), undo: () => patch(path, before) });
}

function describeChange(queue: string, { paused, limit, lateMs }: QueueChange): string {
  if (lateMs !== undefined)
    return `Latency threshold for queue ${queue} set to ${formatDuration(lateMs === false ? LATE_MS : lateMs)}.`;
  if (paused !== undefined) return `Queue ${queue} ${paused === false ? 'resumed' : 'paused'}.`;
  return `Concurrency limit for queue ${queue} ${limit === false ? 'removed' : `set to ${limit}`}.`;
}
