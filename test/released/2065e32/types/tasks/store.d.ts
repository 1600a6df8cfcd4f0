import type { Coordination, RequestOptions, Znode } from '../client/index.ts';
import { Layout } from './layout.ts';
import { type Reading } from './reading.ts';
import { type Retried } from './retried.ts';
import type { Assignment, Cancellation, NewTask, PastAttempt, Progress, ProgressRecord, RetryRecord, TaskId, TaskSpec, TaskStatus } from './task.ts';
export interface TaskDescription {
    readonly taskId: TaskId;
    readonly state: "waiting" | "running" | TaskStatus["outcome"];
    readonly spec: TaskSpec;
    readonly status?: TaskStatus;
    readonly assignment?: Assignment & {
        readonly workerId: string;
        readonly since: number;
        readonly fence: number;
    };
    readonly progress?: Progress;
    readonly retry?: RetryRecord;
    readonly attempts: readonly PastAttempt[];
    readonly cancel?: "requested";
    readonly retried?: Retried;
}
export interface RedriveOptions extends RequestOptions {
    readonly retried?: Retried;
}
export declare class TaskStore {
    #private;
    constructor(client: Coordination, layout?: Layout);
    submit(tasks: readonly NewTask[], options?: RequestOptions): Promise<readonly TaskId[]>;
    describe(taskId: TaskId, options?: RequestOptions): Promise<TaskDescription | undefined>;
    readSpecs(taskIds: readonly TaskId[], options?: RequestOptions): Promise<readonly Reading<TaskSpec>[]>;
    readStatuses(taskIds: readonly TaskId[], options?: RequestOptions): Promise<readonly Reading<TaskStatus>[]>;
    readRetries(taskIds: readonly TaskId[], options?: RequestOptions): Promise<readonly Reading<RetryRecord>[]>;
    readProgress(workerIds: readonly string[], options?: RequestOptions): Promise<readonly ProgressRecord[]>;
    cancel(taskIds: readonly TaskId[], options?: RequestOptions & Cancellation): Promise<void>;
    redrive(taskId: TaskId, options?: RedriveOptions): Promise<void>;
}
export declare function statusIn(content: Znode): TaskStatus | undefined;
