import type { ReadyQueue } from '../backlog/ready-queue.ts';
import type { WorkerLoad } from '../placement/worker-load.ts';

/** The tasks of one queue that wait, as far as they were read. */
export interface QueueBacklog {
  readonly queue: string;
  /** How many could start if a worker had room. */
  readonly ready: number;
  /** How many may not start yet. */
  readonly delayed: number;
  /** How many wait for a place under one of their keys. */
  readonly parked: number;
}

/** What waits in each queue that has tasks or is served by a worker. */
export function backlogsOf(loads: Iterable<WorkerLoad>, readyQueues: Iterable<ReadyQueue>): readonly QueueBacklog[] {
  const found = new Map<string, QueueBacklog>();
  for (const { record } of loads) {
    for (const queue of record.queues) found.set(queue, { queue, ready: 0, delayed: 0, parked: 0 });
  }
  for (const { requirements, ready, delayed, parked } of readyQueues) {
    const { queue } = requirements;
    const known = found.get(queue) ?? { queue, ready: 0, delayed: 0, parked: 0 };
    const sums = { ready: known.ready + ready, delayed: known.delayed + delayed, parked: known.parked + parked };
    found.set(queue, { queue, ...sums });
  }
  return [...found.values()];
}
