import type { Coordination, RequestOptions } from '../client/index.ts';
import type { Decision, GivenBatch } from '../scheduler/index.ts';
import { type Assignment, type Layout, type TaskId } from '../tasks/index.ts';
import type { PrimaryStore } from './primary-store.ts';
export interface FoundBatch extends GivenBatch {
    readonly fence: number;
}
export interface SortedDecisions {
    readonly single: readonly Decision[];
    readonly together: readonly (readonly Decision[])[];
}
export type DissolveResult = "dissolved" | "refused" | "too_large";
export declare class BatchStore {
    #private;
    constructor({ client, layout, store }: BatchStoreOptions);
    addFolders(workerIds: readonly string[]): Promise<void>;
    give(decisions: readonly Decision[], since: number): Promise<GivenBatch | "refused">;
    tasksMax({ workerId, taskId }: Pick<Decision, "workerId" | "taskId">): number;
    dissolve(batches: readonly GivenBatch[], leftOf: (batch: GivenBatch) => readonly TaskId[]): Promise<ReadonlyMap<GivenBatch, DissolveResult>>;
    remove(batches: readonly GivenBatch[]): Promise<void>;
}
export interface BatchStoreOptions {
    readonly client: Coordination;
    readonly layout: Layout;
    readonly store: PrimaryStore;
}
export declare function sortDecisions(decisions: readonly Decision[]): SortedDecisions;
export declare function readBatches(client: Coordination, layout: Layout, options?: RequestOptions): Promise<readonly FoundBatch[]>;
export declare function readBatchAt(client: Coordination, path: string, options?: RequestOptions): Promise<readonly TaskId[]>;
export declare function findBatched(client: Coordination, { layout, taskId, living }: {
    readonly layout: Layout;
    readonly taskId: TaskId;
    readonly living: readonly string[];
}, options?: RequestOptions): Promise<(Assignment & Pick<FoundBatch, "workerId" | "since" | "fence">) | undefined>;
export declare function readBatchedTasks(client: Coordination, layout: Layout, options?: RequestOptions): Promise<ReadonlyMap<TaskId, string>>;
