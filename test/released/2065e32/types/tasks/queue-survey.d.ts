import { type WaitingReason } from './explain.ts';
import type { PendingTask } from './pending-task.ts';
import type { ReadyQueue } from './ready-queue.ts';
import type { TaskId } from './task.ts';
import type { WorkerLoad } from './worker-load.ts';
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
    readonly rooms: ReadonlyMap<string, number>;
    readonly isPaused: (queue: string) => boolean;
}
export declare function surveyQueues({ readyQueues, loads, pendingOf, rooms, isPaused, }: SurveySources): readonly QueueSurvey[];
