import type { Coordination, ReadResult } from '../client/index.ts';
import type { FinishedLink } from '../scheduler/index.ts';
import { type Cancellation, type Layout, type TaskId } from '../tasks/index.ts';
import type { PrimaryStore } from './primary-store.ts';
export interface CancelledTask {
    readonly taskId: TaskId;
    readonly cancellation: Cancellation;
    readonly proof: string;
    readonly finishedZxid: number | undefined;
}
export interface ReadParents {
    readonly cancelled: readonly CancelledTask[];
    readonly finishedChildren: readonly TaskId[];
}
export interface CascadeResult {
    readonly count: number;
    readonly changed: readonly TaskId[];
}
interface ReachedChild {
    readonly parent: CancelledTask;
    readonly taskId: TaskId;
}
export declare class CascadeStore {
    #private;
    constructor({ client, layout, store }: {
        client: Coordination;
        layout: Layout;
        store: PrimaryStore;
    });
    readParents(taskIds: readonly TaskId[]): Promise<ReadParents>;
    readLinks(taskIds: readonly TaskId[]): Promise<readonly FinishedLink[]>;
    cancelChildren(children: readonly ReachedChild[]): Promise<CascadeResult>;
}
export declare function isRetriedSince(task: ReadResult | undefined, finishedZxid: number): boolean;
export {};
