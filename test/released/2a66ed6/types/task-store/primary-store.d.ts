import type { Coordination, RequestOptions, TransactionPart } from '../client/index.ts';
import type { Decision, PendingTask, TaskRecords, TaskView } from '../scheduler/index.ts';
import { type Assignment, type Cancellation, type CancellationRequest, type HistoryGap, type Layout, type PrimaryRecord, type RecordResult, type Refusal, type RetryRecord, type TaskId, type TaskSpec, type TaskStatus, type WorkerRecord } from '../tasks/index.ts';
import { type OwnedCompletion } from './completion-store.ts';
import { type MultiWrite } from './multi-write.ts';
import type { SpecCache } from './spec-cache.ts';
import { type WorkerStop } from './worker-stops.ts';
export interface TakeOverOptions {
    readonly layout: Layout;
    readonly record: PrimaryRecord;
    readonly candidatePath: string;
}
interface AssignOptions extends RequestOptions {
    readonly specs?: SpecCache;
    readonly extraParts?: ((decision: Decision) => readonly TransactionPart[]) | undefined;
}
export interface AssignmentKey {
    readonly taskId: TaskId;
    readonly workerId: string;
}
export interface WaitingCompletion {
    readonly taskId: TaskId;
    readonly status: TaskStatus;
    readonly hasCancelRequest: boolean;
}
type Refusals = readonly (Refusal | undefined)[];
export declare class PrimaryStore {
    #private;
    readonly epoch: number;
    readonly since: number;
    private constructor();
    static takeOver(client: Coordination, { layout, record, candidatePath }: TakeOverOptions): Promise<PrimaryStore>;
    assign(decisions: readonly Decision[], options?: AssignOptions): Promise<Refusals>;
    end(completions: readonly OwnedCompletion[], options?: RequestOptions): Promise<Refusals>;
    readStops(workerIds: readonly string[]): Promise<ReadonlyMap<string, WorkerStop>>;
    takeBack(keys: readonly AssignmentKey[], options?: RequestOptions): Promise<void>;
    endWaiting(tasks: readonly WaitingCompletion[], options?: RequestOptions): Promise<Refusals>;
    relayCancels(keys: readonly AssignmentKey[], options?: RequestOptions): Promise<void>;
    tidy(views: readonly TaskView[], options?: RequestOptions): Promise<void>;
    requestCancels(taskIds: readonly TaskId[], options?: RequestOptions): Promise<void>;
    cancelOverdue(tasks: readonly {
        readonly taskId: TaskId;
        readonly version: number;
    }[]): Promise<Refusals>;
    readSpecs(taskIds: readonly TaskId[]): Promise<readonly RecordResult<TaskSpec>[]>;
    readJoiners(views: readonly TaskView[]): Promise<ReadonlyMap<TaskId, readonly TaskId[]>>;
    sweep(views: readonly TaskView[], options?: RequestOptions): Promise<Refusals>;
    readArchivedZxid(): Promise<number | undefined>;
    recordGap(gap: HistoryGap): Promise<void>;
    removeFolders(workerIds: readonly string[], options?: RequestOptions): Promise<void>;
    readTasks(tasks: readonly PendingTask[], options?: RequestOptions): Promise<readonly TaskRecords[]>;
    readWorkers(workerIds: readonly string[], options?: RequestOptions): Promise<readonly RecordResult<WorkerRecord>[]>;
    readAssignments(keys: readonly AssignmentKey[], options?: RequestOptions): Promise<readonly RecordResult<Assignment>[]>;
    readRetries(taskIds: readonly TaskId[], options?: RequestOptions): Promise<readonly (RetryRecord | undefined)[]>;
    readCancellations(taskIds: readonly TaskId[], options?: RequestOptions): Promise<readonly (CancellationRequest | undefined)[]>;
    readStatuses(taskIds: readonly TaskId[], options?: RequestOptions): Promise<readonly RecordResult<TaskStatus>[]>;
    readSizes(views: readonly TaskView[], options?: RequestOptions): Promise<readonly number[]>;
    put(path: string, data: Buffer | null): Promise<void>;
    write<T>(batch: Omit<MultiWrite<T>, "prefix">, options?: RequestOptions): Promise<Refusals>;
}
export declare function cancellationField(cancellation: Cancellation | undefined): {
    readonly cancellation?: Cancellation;
};
export {};
