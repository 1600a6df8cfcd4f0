import type { Coordination, RequestOptions, TransactionPart } from '../client/index.ts';
import { type Layout, type TaskId } from '../tasks/index.ts';
export interface Join {
    readonly taskId: TaskId;
    readonly joiner: TaskId;
    readonly step?: {
        readonly key: string;
        readonly childId: TaskId;
    } | undefined;
}
export declare class JoinStore {
    #private;
    constructor(client: Coordination, layout: Layout);
    record(joins: readonly Join[], options?: RequestOptions): Promise<readonly boolean[]>;
    findJoined(joiner: TaskId, childId: TaskId, options?: RequestOptions): Promise<TaskId | undefined>;
    forget(joiner: TaskId, isSelected: (key: string) => boolean, options?: RequestOptions): Promise<void>;
    listJoiners(taskIds: readonly TaskId[]): Promise<ReadonlyMap<TaskId, readonly TaskId[]>>;
}
export declare function keepJoiners(deletes: readonly TransactionPart[], folder: string): readonly TransactionPart[];
