import type { TaskId, WorkerPlace } from './task.ts';
export declare class WorkerView {
    readonly workerId: string;
    alive: boolean;
    hasFolder: boolean;
    readonly tasks: Set<TaskId>;
    place: WorkerPlace | undefined;
    constructor(workerId: string);
}
