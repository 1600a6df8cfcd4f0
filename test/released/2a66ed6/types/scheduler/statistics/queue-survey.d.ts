import { type TaskId, type WaitingReason } from '../../tasks/index.ts';
import type { PendingTask } from '../backlog/pending-task.ts';
import type { ReadyQueue } from '../backlog/ready-queue.ts';
import type { Gates } from '../gates/gates.ts';
import type { WorkerLoad } from '../placement/worker-load.ts';
export interface QueueSurvey {
    readonly queue: string;
    ready: number;
    delayed: number;
    held: number;
    running: number;
    readySince?: number;
    readonly blocked: Map<WaitingReason["code"], number>;
}
export interface SurveySources {
    readonly readyQueues: Iterable<ReadyQueue>;
    readonly loads: readonly WorkerLoad[];
    readonly pendingOf: (taskId: TaskId) => PendingTask | undefined;
    readonly gates: Gates;
    readonly lacksResources: (readyQueue: ReadyQueue) => boolean;
}
export declare function surveyQueues({ readyQueues, loads, pendingOf, gates, lacksResources, }: SurveySources): readonly QueueSurvey[];
