import type { TaskSpec, TaskStatus } from '../records/task.ts';
export interface DeadlineTimes {
    readonly startBy: number;
    readonly finishBy: number;
}
export declare function hasDeadline({ startWithinMs, deadlineMs }: TaskSpec): boolean;
export declare function toDeadlineTimes({ notBefore, submittedAt, startWithinMs, deadlineMs }: TaskSpec): DeadlineTimes;
export declare function isFailureStatus(status: TaskStatus): boolean;
