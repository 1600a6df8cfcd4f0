import type { Coordination, RequestOptions, Znode } from '../client/index.ts';
import { type Assignment, type Cancellation, type CheckpointRecord, type Completion, Layout, type PastAttempt, type ProgressRecord, type RecordResult, type Resumed, type TaskId, type TaskProgress, type TaskSpec, type WorkerRecord } from '../tasks/index.ts';
export interface AssignedTask {
    readonly taskId: TaskId;
    readonly assignment: RecordResult<Assignment>;
    readonly spec: RecordResult<TaskSpec>;
    readonly checkpoint?: CheckpointRecord;
    readonly history?: readonly PastAttempt[];
    readonly progress?: TaskProgress;
    readonly cancellation?: Cancellation;
    readonly hasJournal?: boolean;
    readonly hasStreams?: boolean;
    readonly resumed?: Resumed;
    readonly batch?: string;
    readonly attempt?: "over";
    readonly isSuperseded?: boolean;
}
export interface HeldTask {
    readonly taskId: TaskId;
    readonly batch?: string | undefined;
}
export interface AttemptIdentity extends HeldTask {
    readonly fence: number;
    readonly run: number | undefined;
}
export interface AssignedNames {
    readonly taskIds: readonly TaskId[];
    readonly batches: readonly string[];
}
interface ReadBatchOptions extends RequestOptions {
    readonly content?: Znode | undefined;
}
export type CompletionResult = "written" | "taken";
export declare class WorkerStore {
    #private;
    readonly workerId: string;
    constructor(client: Coordination, workerId: string, layout?: Layout);
    get assignmentsPath(): string;
    get batchesPath(): string;
    register(record: WorkerRecord, options?: RequestOptions): Promise<void>;
    announcedAt(options?: RequestOptions): Promise<number | undefined>;
    announceStart({ taskId, fence, isActive }: Pick<AttemptIdentity, "taskId" | "fence"> & {
        readonly isActive: () => boolean;
    }, options?: RequestOptions): Promise<"announced" | "withheld">;
    update(record: WorkerRecord, options?: RequestOptions): Promise<void>;
    setWill(record: WorkerRecord): Promise<void>;
    forgetLastUpdate(): void;
    assigned(options?: RequestOptions): Promise<readonly TaskId[]>;
    assignedNames(options?: RequestOptions): Promise<AssignedNames>;
    readBatch(batch: string, options?: ReadBatchOptions): Promise<readonly AssignedTask[]>;
    read(taskIds: readonly TaskId[], options?: RequestOptions): Promise<readonly AssignedTask[]>;
    carried(taskId: TaskId, content: Znode): AssignedTask | undefined;
    save(task: HeldTask & {
        readonly isActive: () => boolean;
    }, record: CheckpointRecord, options?: RequestOptions): Promise<"saved" | "taken">;
    tellProgress(record: ProgressRecord, options?: RequestOptions): Promise<void>;
    readAssignments(taskIds: readonly TaskId[], options?: RequestOptions): Promise<readonly RecordResult<Assignment>[]>;
    finish(completions: readonly Completion[], options?: RequestOptions): Promise<readonly CompletionResult[]>;
    areOpen(attempts: readonly AttemptIdentity[], options?: RequestOptions): Promise<readonly boolean[]>;
    handBack(taskIds: readonly TaskId[], options?: RequestOptions): Promise<void>;
}
export {};
