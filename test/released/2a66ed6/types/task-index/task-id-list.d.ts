import type { TaskId } from '../tasks/index.ts';
export declare class TaskIdList {
    #private;
    get length(): number;
    add(taskId: TaskId): void;
    [Symbol.iterator](): Iterator<TaskId>;
    slice(start: number, end: number): readonly TaskId[];
}
