import type { TaskId, WorkerOrigin } from '../../tasks/index.ts';
export declare class WorkerView {
    readonly workerId: string;
    alive: boolean;
    hasFolder: boolean;
    readonly tasks: Set<TaskId>;
    place: WorkerOrigin | undefined;
    constructor(workerId: string);
}
