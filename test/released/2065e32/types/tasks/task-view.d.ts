import type { PendingTask } from './pending-task.ts';
import type { TaskId } from './task.ts';
export type Phase = "absent" | "waiting" | "assigned" | "finished";
export declare class TaskView {
    readonly taskId: TaskId;
    asked: boolean;
    finished: boolean;
    retried: boolean;
    cancelWanted: boolean;
    saved: boolean;
    workerId: string | undefined;
    pending: PendingTask | undefined;
    constructor(taskId: TaskId);
    get phase(): Phase;
    get isEmpty(): boolean;
}
export declare function isUnwanted({ cancelWanted, retried, pending }: TaskView): boolean;
