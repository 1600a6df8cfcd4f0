import type { Coordination, RequestOptions } from '../client/index.ts';
import { type Layout, type TaskId } from '../tasks/index.ts';
export interface Rerun {
    readonly taskId: TaskId;
    readonly original: TaskId;
}
export declare class RerunStore {
    #private;
    constructor(client: Coordination, layout: Layout);
    mark(reruns: readonly Rerun[], options?: RequestOptions): Promise<void>;
    findReplaced(taskIds: readonly TaskId[], options?: RequestOptions, depth?: number): Promise<readonly TaskId[]>;
}
