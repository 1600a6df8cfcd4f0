import type { ReadyQueue } from '../backlog/ready-queue.ts';
import type { QueueCount } from '../delay-index/queue-numbers.ts';
import type { WorkerLoad } from '../placement/worker-load.ts';

/** The waiting tasks of one queue whose specs have been read. */
export interface QueueBacklog {
  readonly queue: string;
  /** Tasks that could start if a worker had a free slot. */
  readonly ready: number;
  /** Tasks that are not due yet. */
  readonly delayed: number;
  /** Tasks blocked by a concurrency key. */
  readonly parked: number;
}

/** Returns the backlog of each queue that has tasks or workers. */
export function summarizeBacklogs(
  loads: Iterable<WorkerLoad>,
  readyQueues: Iterable<ReadyQueue>,
  indexed: Iterable<QueueCount>,
): readonly QueueBacklog[] {
  const found = new Map<string, QueueBacklog>();
  for (const { record } of loads) {
    for (const queue of record.queues) found.set(queue, { queue, ready: 0, delayed: 0, parked: 0 });
  }
  for (const { queue, tasks } of indexed) found.set(queue, { queue, ready: 0, delayed: tasks, parked: 0 });
  for (const { requirements, ready, delayed, parked } of readyQueues) {
    const { queue } = requirements;
    const known = found.get(queue) ?? { queue, ready: 0, delayed: 0, parked: 0 };
    const sums = { ready: known.ready + ready, delayed: known.delayed + delayed, parked: known.parked + parked };
    found.set(queue, { queue, ...sums });
  }
  return [...found.values()];
}
