import type { Coordination, RequestOptions } from '../client/index.ts';
import type { Layout } from './layout.ts';
import type { GivenBatch } from './open-batches.ts';
import type { Decision } from './placement.ts';
import type { PrimaryStore } from './primary-store.ts';
import { type Assignment, type BatchRecord, type TaskId } from './task.ts';
export interface FoundBatch extends GivenBatch {
    readonly fence: number;
}
export interface SortedDecisions {
    readonly single: readonly Decision[];
    readonly together: readonly (readonly Decision[])[];
}
export declare class BatchStore {
    #private;
    constructor({ client, layout, store }: BatchStoreParts);
    addFolders(workerIds: readonly string[]): Promise<void>;
    give(given: BatchRecord & {
        readonly workerId: string;
        readonly since: number;
    }): Promise<GivenBatch | "refused">;
    dissolve(batches: readonly GivenBatch[], leftOf: (batch: GivenBatch) => readonly TaskId[]): Promise<readonly GivenBatch[]>;
    remove(batches: readonly GivenBatch[]): Promise<void>;
}
export interface BatchStoreParts {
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
