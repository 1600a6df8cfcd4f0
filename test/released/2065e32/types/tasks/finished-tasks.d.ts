import { type KeptTask } from './kept-tasks.ts';
import type { Reading } from './reading.ts';
import type { TaskId, TaskStatus } from './task.ts';
import type { TaskView } from './task-view.ts';
export interface Retention {
    readonly retainFinishedMs: number;
    readonly retainFinishedMax: number;
    readonly retainFinishedBytes: number;
    readonly retainFailedMs: number;
}
export declare class FinishedTasks {
    #private;
    constructor(find: (taskId: TaskId) => TaskView | undefined);
    get count(): number;
    add(view: TaskView, now: number): void;
    find(view: TaskView, now: number): void;
    remove(view: TaskView): void;
    release({ taskId }: TaskView): void;
    takeDeleted(): number;
    takeUnmeasured(): readonly KeptTask[];
    learnBytes(task: KeptTask, bytes: number): void;
    share(retention: Retention): number;
    take(now: number, retention: Retention, countMax: number): readonly KeptTask[];
    settle(task: KeptTask, status: Reading<TaskStatus>): "delete" | "keep";
}
