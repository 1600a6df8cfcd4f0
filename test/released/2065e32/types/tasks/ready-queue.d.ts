import { type PendingTask } from './pending-task.ts';
import type { TaskRequirements } from './task-requirements.ts';
import type { WorkerLoad } from './worker-load.ts';
export declare class ReadyQueue {
    #private;
    readonly requirements: TaskRequirements;
    workers: WorkerLoad[];
    isPaused: boolean;
    members: number;
    ready: number;
    delayed: number;
    parked: number;
    constructor(requirements: TaskRequirements);
    get isServed(): boolean;
    get readySince(): number;
    add(task: PendingTask): void;
    peek(): PendingTask | undefined;
    take(): PendingTask | undefined;
    drop(task: PendingTask): void;
}
