import type { Coordination, RequestOptions } from '../client/index.ts';
import { type Layout, type TaskId } from '../tasks/index.ts';
type Mark = "once" | "reopened";
export declare class OnceStore {
    #private;
    constructor(client: Coordination, layout: Layout);
    markAncestors(parent: TaskId, occasion: "submit" | "deletion", options?: RequestOptions): Promise<void>;
    markReopened(workflow: TaskId, options?: RequestOptions): Promise<void>;
    findMarked(taskIds: readonly TaskId[], mark: Mark, options?: RequestOptions): Promise<readonly TaskId[]>;
}
export {};
