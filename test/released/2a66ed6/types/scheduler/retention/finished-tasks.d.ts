import { type RecordResult, type TaskId, type TaskStatus } from '../../tasks/index.ts';
import type { TaskView } from '../cluster/task-view.ts';
import { type RetainedTask } from './retained-tasks.ts';
export interface Retention {
    readonly retainFinishedMs: number;
    readonly retainFinishedMax: number;
    readonly retainFinishedBytes: number;
    readonly retainFailedMs: number;
}
export interface FinishedParent {
    readonly isResumable: boolean;
    readonly status: RecordResult<TaskStatus>;
}
export declare class FinishedTasks {
    #private;
    constructor(find: (taskId: TaskId) => TaskView | undefined);
    get count(): number;
    add(view: TaskView, now: number): void;
    find(view: TaskView, now: number): void;
    remove(view: TaskView): void;
    release({ taskId }: TaskView): void;
    putBack(task: RetainedTask): void;
    takeDeleted(): number;
    takeUnmeasured(): readonly RetainedTask[];
    learnBytes(task: RetainedTask, bytes: number): void;
    share(retention: Retention): number;
    take(now: number, retention: Retention, countMax: number): readonly RetainedTask[];
    listFinishedAncestors(status: RecordResult<TaskStatus>, joiners?: readonly TaskId[]): readonly TaskView[];
    settle(task: RetainedTask, status: RecordResult<TaskStatus>, context: SettleContext): "delete" | "keep";
}
interface SettleContext {
    readonly now: number;
    readonly parents: ReadonlyMap<TaskId, FinishedParent>;
    readonly joiners?: ReadonlyMap<TaskId, readonly TaskId[]>;
}
export {};
