import type { TaskId, TaskSpec } from '../records/task.ts';
export interface KeyDeadlock {
    readonly message: string;
    readonly advice: string;
}
export declare function findKeyDeadlock(waiter: {
    readonly taskId: TaskId;
    readonly keys: readonly string[];
}, { taskId, spec }: {
    readonly taskId: TaskId;
    readonly spec: TaskSpec;
}): KeyDeadlock | undefined;
export declare function toAncestorDeadlock(waiter: TaskId, awaited: TaskId): KeyDeadlock;
