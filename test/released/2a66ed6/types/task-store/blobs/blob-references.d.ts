import type { Coordination } from '../../client/index.ts';
import { type BlobReference, type Layout, type TaskId } from '../../tasks/index.ts';
export declare function readBlobReferences(client: Coordination, layout: Layout, taskIds: readonly TaskId[]): Promise<ReadonlyMap<TaskId, readonly BlobReference[] | "unreadable">>;
