import { type BlobReference } from '../../tasks/index.ts';
import type { CallOptions } from '../connection/call.ts';
import type { ReeveSession } from '../connection/session-access.ts';
import { type TaskFilter } from '../query/task-filter.ts';
import type { PageOptions, TaskPage } from '../query/task-list.ts';
export interface BulkOptions extends Pick<CallOptions, "signal"> {
    readonly dryRun?: boolean | undefined;
    readonly limit?: number | undefined;
    readonly perSecond?: number | undefined;
}
export interface BulkCancelOptions extends BulkOptions {
    readonly by?: string | undefined;
    readonly reason?: string | undefined;
    readonly cascade?: boolean | undefined;
    readonly force?: boolean | undefined;
}
export interface BulkRetryOptions extends BulkOptions {
    readonly by?: string | undefined;
    readonly fresh?: boolean | undefined;
    readonly includeOnce?: boolean | undefined;
}
export interface BulkMoveOptions extends BulkOptions {
    readonly to: string;
}
export interface BulkResult extends Pick<TaskPage, "incomplete"> {
    readonly tasks: number;
    readonly done: number;
    readonly skipped: number;
    readonly failed: number;
    readonly leftOut: {
        readonly once: number;
        readonly children: number;
        readonly rerun: number;
    };
    readonly archived?: {
        readonly tasks: number;
        readonly complete: boolean;
    };
}
export declare class Tasks {
    #private;
    constructor(session: ReeveSession);
    readValue(blob: BlobReference, options?: CallOptions): Promise<unknown>;
    list(filter?: TaskFilter, options?: PageOptions & CallOptions): Promise<TaskPage>;
    count(filter?: TaskFilter, options?: Pick<CallOptions, "signal">): Promise<number>;
    cancel(filter: TaskFilter, options?: BulkCancelOptions): Promise<BulkResult>;
    retry(filter: TaskFilter, options?: BulkRetryOptions): Promise<BulkResult>;
    move(filter: TaskFilter, options: BulkMoveOptions): Promise<BulkResult>;
    delete(filter: TaskFilter, options?: BulkOptions): Promise<BulkResult>;
}
