import type { Coordination, RequestOptions, Znode } from '../client/index.ts';
import { type Assignment, Layout, type NewTask, type PastAttempt, type Progress, type ProgressRecord, type RecordResult, type Retried, type RetryRecord, type Subscription, type TaskId, type TaskSpec, type TaskStatus } from '../tasks/index.ts';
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
    readonly published?: unknown;
    readonly hasStreams?: true;
    readonly retry?: RetryRecord;
    readonly attempts: readonly PastAttempt[];
    readonly cancel?: "requested";
    readonly retried?: Retried;
}
export interface EncodedTask extends NewTask {
    readonly data: Buffer;
}
export declare class TaskStore {
    #private;
    constructor(client: Coordination, layout?: Layout);
    submit(tasks: readonly (NewTask | EncodedTask)[], options?: RequestOptions): Promise<readonly TaskId[]>;
    submitAtomically(tasks: readonly EncodedTask[], options?: RequestOptions): Promise<void>;
    subscribe(items: readonly (Subscription & {
        readonly taskId: TaskId;
    })[], options?: RequestOptions): Promise<void>;
    describe(taskId: TaskId, options?: RequestOptions): Promise<TaskDescription | undefined>;
    readSpecs(taskIds: readonly TaskId[], options?: RequestOptions): Promise<readonly RecordResult<TaskSpec>[]>;
    readStatuses(taskIds: readonly TaskId[], options?: RequestOptions): Promise<readonly RecordResult<TaskStatus>[]>;
    readRetries(taskIds: readonly TaskId[], options?: RequestOptions): Promise<readonly RecordResult<RetryRecord>[]>;
    readProgress(workerIds: readonly string[], options?: RequestOptions): Promise<readonly ProgressRecord[]>;
}
export declare function decodeStatusEvent(content: Znode): TaskStatus | undefined;
