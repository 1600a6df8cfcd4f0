import type { Coordination, ReadResult, RequestOptions, TransactionPart } from '../client/index.ts';
import { type Layout, type TaskId } from '../tasks/index.ts';
export declare function listFolders(client: Coordination, folders: readonly string[], options?: RequestOptions): Promise<readonly (readonly string[] | undefined)[]>;
export declare function toChildren(result: ReadResult): readonly string[] | undefined;
export declare function planJournalDeletes(client: Coordination, { layout, taskIds }: {
    readonly layout: Layout;
    readonly taskIds: readonly TaskId[];
}, options?: RequestOptions): Promise<ReadonlyMap<TaskId, readonly TransactionPart[]>>;
export declare function measureJournal(client: Coordination, { layout, taskId }: {
    readonly layout: Layout;
    readonly taskId: TaskId;
}, options?: RequestOptions): Promise<number>;
export declare function addBucket(client: Coordination, folder: string, taskId: TaskId): Promise<void>;
