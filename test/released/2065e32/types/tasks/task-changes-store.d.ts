import type { Coordination, RequestOptions } from '../client/index.ts';
import type { Layout } from './layout.ts';
import type { TaskId } from './task.ts';
export type ChangedTasks = readonly TaskId[];
export declare class TaskChangesStore {
    #private;
    constructor(client: Coordination, layout: Layout);
    move(taskIds: readonly TaskId[], queue: string, options?: RequestOptions): Promise<ChangedTasks>;
    start(taskIds: readonly TaskId[], options?: RequestOptions): Promise<ChangedTasks>;
    remove(taskIds: readonly TaskId[], options?: RequestOptions): Promise<ChangedTasks>;
}
