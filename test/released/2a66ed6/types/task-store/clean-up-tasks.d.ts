import type { Coordination, RequestOptions } from '../client/index.ts';
import { type Layout, type RecordResult, type TaskId, type TaskSpec } from '../tasks/index.ts';
interface Search {
    readonly layout: Layout;
    readonly specs: ReadonlyMap<TaskId, RecordResult<TaskSpec>>;
    readonly isOwner: (taskId: TaskId) => boolean;
}
export declare function findCleanUpTasks(client: Coordination, { layout, specs, isOwner }: Search, options?: RequestOptions): Promise<ReadonlySet<TaskId>>;
export {};
