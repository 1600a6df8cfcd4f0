import type { Coordination, RequestOptions, TransactionPart, Znode } from '../client/index.ts';
import { type Layout, type TaskId, type TaskSpec } from '../tasks/index.ts';
export interface TaskRun {
    readonly taskId: TaskId;
    readonly znode: Znode;
    readonly spec: TaskSpec | undefined;
}
export declare function runNumber(version: number, spec: TaskSpec | undefined): number;
export declare function isQueuedAfter({ znode: { data, stat }, spec }: Omit<TaskRun, "taskId">, time: number | undefined): boolean;
export declare function isSameRun(a: TaskRun, b: TaskRun): boolean;
export declare class RunGuard {
    readonly inDoubt: Map<TaskId, TaskRun>;
    readonly applied: Set<TaskId>;
}
export interface GuardedOptions extends RequestOptions {
    readonly guard?: RunGuard;
}
export interface RunWrite {
    readonly run: TaskRun;
    readonly parts: readonly TransactionPart[];
}
export interface RunChange {
    plan(runs: readonly TaskRun[]): Promise<readonly RunWrite[]>;
    isDone(before: TaskRun, now: TaskRun | undefined): boolean;
}
interface Target {
    readonly client: Coordination;
    readonly layout: Layout;
}
export declare function changeRuns({ client, layout }: Target, { taskIds, change }: {
    readonly taskIds: readonly TaskId[];
    readonly change: RunChange;
}, { guard, ...request }?: GuardedOptions): Promise<readonly TaskId[]>;
export {};
