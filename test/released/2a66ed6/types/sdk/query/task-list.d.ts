import type { Coordination, RequestOptions } from '../../client/index.ts';
import type { IndexFilter } from '../../task-index/index.ts';
import { type Tags, type TaskId, type TaskSpec, type TaskStatus } from '../../tasks/index.ts';
import type { ReeveSession } from '../connection/session-access.ts';
import type { TaskFilter, TaskState } from './task-filter.ts';
export interface ListOptions extends TaskFilter, PageOptions {
    readonly state?: TaskState | undefined;
    readonly queue?: string | undefined;
    readonly parent?: TaskId | undefined;
    readonly tags?: Tags | undefined;
    readonly since?: Date | number | undefined;
}
export interface PageOptions {
    readonly limit?: number | undefined;
    readonly before?: TaskId | undefined;
}
export interface TaskSummary {
    readonly taskId: TaskId;
    readonly state: TaskState;
    readonly spec?: TaskSpec;
    readonly status?: TaskStatus;
    readonly workerId?: string;
    readonly problem?: string;
    readonly archived?: true;
}
export interface TaskPage {
    readonly tasks: readonly TaskSummary[];
    readonly next?: TaskId;
    readonly incomplete?: {
        readonly code: "history_unavailable";
        readonly message: string;
    };
}
export declare const LIMIT_DEFAULT = 50;
export interface PageQuery extends PageOptions {
    readonly filter: IndexFilter;
}
export declare class TaskLister {
    #private;
    constructor(session: ReeveSession, query: PageQuery);
    page(client: Coordination, request: RequestOptions): Promise<TaskPage>;
}
export declare function rankTask(taskId: TaskId, parent: TaskId | undefined): string;
export declare function findOnlyParent({ parent }: IndexFilter): TaskId | undefined;
