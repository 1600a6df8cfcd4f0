import type { Coordination, RequestOptions, TransactionPart } from '../client/index.ts';
import { type Layout, type TaskId } from '../tasks/index.ts';
import type { TaskRun } from './run-guard.ts';
interface Target {
    readonly client: Coordination;
    readonly layout: Layout;
}
export declare function requireResumable({ client, layout }: Target, taskId: TaskId, options?: RequestOptions): Promise<void>;
export declare function planResumableCheck({ client, layout }: Target, { taskId, spec }: TaskRun, options?: RequestOptions): Promise<readonly TransactionPart[]>;
export declare function requireUnneededOutcome(target: Target, run: TaskRun, options?: RequestOptions): Promise<void>;
export declare function markReopenedReaders(target: Target, run: TaskRun, options?: RequestOptions): Promise<void>;
export declare function dropNeeded({ client, layout }: Target, runs: readonly TaskRun[], options?: RequestOptions): Promise<readonly TaskRun[]>;
export declare function splitGenerations(runs: readonly TaskRun[]): Record<"eldest" | "descendants", readonly TaskRun[]>;
export declare function markOnceAncestors({ client, layout }: Target, runs: readonly TaskRun[], options?: RequestOptions): Promise<void>;
export declare function planIncompleteMarks(target: Target, deleted: readonly TaskRun[], options?: RequestOptions): Promise<ReadonlyMap<TaskId, readonly TransactionPart[]>>;
export {};
