import type { ReadyQueue } from '../backlog/ready-queue.ts';
import type { WorkerLoad } from '../placement/worker-load.ts';
export interface QueueBacklog {
    readonly queue: string;
    readonly ready: number;
    readonly delayed: number;
    readonly parked: number;
}
export declare function summarizeBacklogs(loads: Iterable<WorkerLoad>, readyQueues: Iterable<ReadyQueue>): readonly QueueBacklog[];
