import type { UniqueKey, UniqueRecord } from '../deduplication/unique-key.ts';
import type { Tags } from '../names/tags.ts';
import type { TaskId } from './task-id.ts';
export { FAN_OUT_ITEMS_MAX, findFanOutKind, isWorkflow, parseWorkflowName, workflowHandler, } from '../lifecycle/workflow-handler.ts';
export type { TaskId };
export interface BlobReference {
    readonly id: string;
    readonly bytes: number;
    readonly sha256: string;
    readonly preview: string;
}
export type Work = {
    readonly kind: "handler";
    readonly handler: string;
    readonly payload: unknown;
    readonly payloadBlob?: BlobReference;
} | {
    readonly kind: "command";
    readonly argv: readonly string[];
    readonly cwd?: string;
    readonly env?: Readonly<Record<string, string>>;
    readonly shell?: string;
};
export interface NewTask {
    readonly taskId: TaskId;
    readonly spec: TaskSpec;
}
export interface RetryPolicy {
    readonly attemptsMax: number;
    readonly backoffMs: number;
    readonly backoffMaxMs: number;
}
export type DefaultableOption = "retries" | "backoffMs" | "backoffMaxMs" | "timeoutMs";
export interface TraceContext {
    readonly traceparent: string;
    readonly tracestate?: string;
    readonly as?: "child";
}
export declare const TRACE_CHARACTERS_MAX = 512;
export interface ScheduleTick {
    readonly name: string;
    readonly at: number;
    readonly previousAt?: number;
    readonly lateMs: number;
    readonly missed: number;
    readonly reason: "tick" | "run" | "backfill";
}
export type Resources = Readonly<Record<string, number>>;
export type Devices = Readonly<Record<string, readonly string[]>>;
export interface Shard {
    readonly index: number;
    readonly count: number;
}
export interface TaskSpec {
    readonly work: Work;
    readonly queue: string;
    readonly priority: number;
    readonly notBefore: number;
    readonly timeoutMs: number;
    readonly retry: RetryPolicy;
    readonly explicit?: readonly string[];
    readonly repeat: "repeatable" | "once";
    readonly keys?: readonly string[];
    readonly cost?: Readonly<Record<string, number>>;
    readonly on?: Readonly<Record<string, string>>;
    readonly memoryMb?: number;
    readonly needs?: Resources;
    readonly startWithinMs?: number;
    readonly deadlineMs?: number;
    readonly retainMs?: RetainTimes;
    readonly shard?: Shard;
    readonly fairnessKey?: string;
    readonly tags?: Tags;
    readonly schedule?: ScheduleTick;
    readonly parent?: TaskId;
    readonly attached?: boolean;
    readonly cleanUp?: true;
    readonly retryOf?: TaskId;
    readonly by?: string;
    readonly unique?: UniqueKey;
    readonly notify?: string;
    readonly trace?: TraceContext;
    readonly moved?: number;
    readonly position?: number;
    readonly submittedAt: number;
}
export interface TaskError {
    readonly code: string;
    readonly message: string;
    readonly stack?: string;
    readonly errorCode?: string;
    readonly cause?: ErrorDetail;
    readonly errors?: readonly ErrorDetail[];
    readonly errorsOmitted?: number;
    readonly stdoutTruncated?: true;
    readonly stderrTruncated?: true;
    readonly exitCode?: number;
    readonly signal?: string;
    readonly stdout?: string;
    readonly stderr?: string;
    readonly steps?: Readonly<Record<string, {
        readonly state: string;
        readonly message?: string;
    }>>;
    readonly hosts?: Readonly<Record<string, {
        readonly outcome: string;
        readonly message?: string;
    }>>;
}
export interface ErrorDetail {
    readonly name?: string;
    readonly code?: string;
    readonly message: string;
    readonly cause?: ErrorDetail;
    readonly errors?: readonly ErrorDetail[];
    readonly errorsOmitted?: number;
}
export type Outcome = (typeof OUTCOMES)[number];
export declare const OUTCOMES: readonly [
    "succeeded",
    "failed",
    "cancelled",
    "lost",
    "expired"
];
export type RetainTimes = {
    readonly [Name in Outcome]?: number;
};
export interface TaskStatus {
    readonly outcome: Outcome;
    readonly result?: unknown;
    readonly resultBlob?: BlobReference;
    readonly error?: TaskError;
    readonly attempts: number;
    readonly deferrals?: number;
    readonly resumptions?: number;
    readonly workerId?: string;
    readonly host?: string;
    readonly release?: string;
    readonly startedAt?: number;
    readonly finishedAt: number;
    readonly log?: string;
    readonly logSegments?: readonly LogSegment[];
    readonly history?: readonly PastAttempt[];
    readonly cancellation?: Cancellation;
    readonly parent?: TaskId;
    readonly retainMs?: number;
}
export interface LogSegment {
    readonly attempt: number;
    readonly workerId: string;
    readonly host?: string;
    readonly from: number;
    readonly bytes: number;
}
export interface ReplayPosition {
    readonly outcome: number;
    readonly write: number;
}
export interface LoggedOutput {
    readonly position?: ReplayPosition;
    readonly hashes?: readonly string[];
}
export interface PastAttempt {
    readonly attempt: number;
    readonly workerId: string;
    readonly host?: string;
    readonly release?: string;
    readonly startedAt?: number;
    readonly endedAt: number;
    readonly code: string;
    readonly message?: string;
}
export interface Cancellation {
    readonly by?: string;
    readonly reason?: string;
    readonly force?: true;
    readonly cascade?: true;
    readonly source?: string;
}
export interface CancellationRequest extends Cancellation {
    readonly replacedBy?: TaskId;
}
export interface RetryRecord {
    readonly attempts: number;
    readonly workersLost: number;
    readonly workersStopped?: number;
    readonly deferrals?: number;
    readonly resumptions?: number;
    readonly notBefore: number;
    readonly suspended?: WakeConditions;
    readonly keeps?: readonly string[];
    readonly cleaningUp?: true;
    readonly startedAt?: number;
    readonly lastError?: TaskError;
    readonly log?: string;
    readonly logSegments?: readonly LogSegment[];
    readonly logged?: LoggedOutput;
    readonly history?: readonly PastAttempt[];
}
export interface Assignment {
    readonly attempt: number;
    readonly workersLost: number;
    readonly workersStopped?: number;
    readonly repeat: TaskSpec["repeat"];
    readonly cancel?: "requested";
    readonly cancellation?: Cancellation;
    readonly started?: "not_yet";
    readonly startWithinMs?: number;
    readonly left?: "nothing";
    readonly batch?: string;
}
export declare const FIRST_ATTEMPT: Assignment;
export interface BatchRecord {
    readonly taskIds: readonly TaskId[];
}
export interface WorkerRecord {
    readonly host: string;
    readonly pid: number;
    readonly slots: number;
    readonly queues: readonly string[];
    readonly handlers: readonly string[];
    readonly runs: readonly ("handlers" | "commands")[];
    readonly phase: "accepting" | "draining";
    readonly isDisconnected?: true;
    readonly labels: Readonly<Record<string, string>>;
    readonly memoryMb?: number;
    readonly resources?: Resources;
    readonly devices?: Devices;
    readonly hasBlockedHolder?: true;
    readonly fleet: string;
    readonly startedAt: number;
    readonly announces?: "starts";
    readonly logs?: string;
    readonly takes?: "batches";
    readonly workflows?: "run";
    readonly features?: readonly string[];
}
export interface WorkerOrigin {
    readonly host: string;
    readonly release: string | undefined;
}
export declare function toWorkerOrigin({ host, labels }: Pick<WorkerRecord, "host" | "labels">): WorkerOrigin;
export interface CheckpointRecord {
    readonly state: unknown;
    readonly stateBlob?: BlobReference;
    readonly attempt: number;
}
export interface ReceivedSignal {
    readonly name: string;
    readonly payload?: unknown;
    readonly payloadBlob?: BlobReference;
    readonly by?: string;
}
export interface JournalEntry {
    readonly name: string;
    readonly kind: "step" | "sleep" | "signal";
    readonly state: "pending" | "succeeded" | "failed";
    readonly value?: unknown;
    readonly valueBlob?: BlobReference;
    readonly error?: TaskError;
    readonly errorProperties?: Readonly<Record<string, string | number>>;
    readonly order?: number;
    readonly wakeAt?: number;
    readonly failures?: number;
    readonly signals?: readonly string[];
    readonly signal?: ReceivedSignal;
    readonly startedAt: number;
    readonly finishedAt?: number;
}
export interface WakeConditions {
    readonly until?: number;
    readonly signals?: readonly string[];
    readonly anyOf?: readonly TaskId[];
    readonly allOf?: readonly TaskId[];
}
export interface JournalRecord {
    readonly submittedAt: number;
    readonly firstRun: number;
    readonly run: number;
}
export interface SignalRecord extends ReceivedSignal {
    readonly submittedAt: number;
}
export interface Progress {
    readonly fraction: number;
    readonly note?: string;
    readonly at: number;
}
export interface ProgressRecord {
    readonly tasks: Readonly<Record<string, Progress>>;
}
export interface PrimaryRecord {
    readonly masterId: string;
    readonly host: string;
    readonly pid: number;
    readonly since: number;
    readonly rank?: number;
    readonly knows?: "batches";
    readonly features?: readonly string[];
    readonly failing?: PrimaryFailure;
}
export interface PrimaryFailure {
    readonly terms: number;
    readonly reason: string;
}
export interface NamespaceRecord {
    readonly phase: "in_use" | "deleting";
    readonly roles?: "to_inherit";
    readonly bounds?: NamespaceBounds;
}
export interface NamespaceBounds {
    readonly tasks?: number;
    readonly bytes?: number;
    readonly workers?: number;
}
export interface Fullness {
    readonly bound: "tasks" | "bytes";
    readonly max: number;
}
export declare const VALUE_BYTES_MAX: number;
export declare const RECORD_BYTES_MAX: number;
export declare const PRIORITY_MAX = 1000;
export declare const RETRIES_MAX = 1000;
export declare const MEMORY_MB_MAX = 1048576;
export declare const LOG_BYTES_MAX: number;
export declare const SUCCESS_LOG_BYTES_MAX = 1024;
export declare const HISTORY_MAX = 10;
export declare const CANCEL_REASON_MAX = 500;
export declare const CHECKPOINT_BYTES_MAX: number;
export declare const PROGRESS_NOTE_BYTES_MAX = 120;
export declare const PROGRESS_TASKS_MAX = 500;
export declare const SPEC_DEFAULTS: {
    readonly queue: "default";
    readonly priority: 0;
    readonly notBefore: 0;
    readonly timeoutMs: 0;
    readonly repeat: "repeatable";
    readonly retry: {
        readonly attemptsMax: 1;
        readonly backoffMs: 1000;
        readonly backoffMaxMs: 60000;
    };
};
export interface Records {
    readonly spec: TaskSpec;
    readonly assignment: Assignment;
    readonly batch: BatchRecord;
    readonly status: TaskStatus;
    readonly retry: RetryRecord;
    readonly worker: WorkerRecord;
    readonly primary: PrimaryRecord;
    readonly namespace: NamespaceRecord;
    readonly fullness: Fullness;
    readonly unique: UniqueRecord;
    readonly checkpoint: CheckpointRecord;
    readonly journal: JournalRecord;
    readonly step: JournalEntry;
    readonly signal: SignalRecord;
    readonly progress: ProgressRecord;
    readonly cancellation: CancellationRequest;
}
export type RecordName = keyof Records;
export declare const FALLBACK_HANDLER = "*";
