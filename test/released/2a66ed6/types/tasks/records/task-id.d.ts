export type TaskId = string & {
    readonly brand: "TaskId";
};
export declare const TASK_ID_RANDOM_BYTES = 10;
export declare function newTaskId(now: number, random: Uint8Array): TaskId;
export declare function isTaskId(text: string): text is TaskId;
export declare function taskIdTime(taskId: TaskId): number;
