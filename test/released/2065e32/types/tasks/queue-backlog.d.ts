import type { ReadyQueue } from './ready-queue.ts';
import type { WorkerLoad } from './worker-load.ts';
export interface QueueBacklog {
    readonly queue: string;
    readonly ready: number;
    readonly delayed: number;
    readonly parked: number;
}
export declare function backlogsOf(loads: Iterable<WorkerLoad>, readyQueues: Iterable<ReadyQueue>): readonly QueueBacklog[];
