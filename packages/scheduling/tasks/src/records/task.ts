import type { UniqueKey, UniqueRecord } from '../deduplication/unique-key.ts';
import type { Tags } from '../names/tags.ts';
import type { TaskId } from './task-id.ts';

export {
  FAN_OUT_ITEMS_MAX,
  findFanOutKind,
  isWorkflow,
  parseWorkflowName,
  workflowHandler,
} from '../lifecycle/workflow-handler.ts';
export type { TaskId };

/** Stands for a value that is kept in the blob store. `reeve.tasks.readValue()` downloads it. */
export interface BlobReference {
  readonly id: string;
  /** The size of the value as JSON. */
  readonly bytes: number;
  readonly sha256: string;
  /** The beginning of the JSON. */
  readonly preview: string;
}

/**
 * What a task runs: a handler that a worker has loaded, or a command. A command uses no shell unless `shell` is set.
 */
export type Work =
  | {
      readonly kind: 'handler';
      readonly handler: string;
      readonly payload: unknown;
      /** Replaces a large payload, which is then null. Of a workflow, it replaces only the input. */
      readonly payloadBlob?: BlobReference;
    }
  | {
      readonly kind: 'command';
      readonly argv: readonly string[];
      readonly cwd?: string;
      readonly env?: Readonly<Record<string, string>>;
      /** A command line for `/bin/sh -c`. `argv` becomes its `$0 $1 …`. */
      readonly shell?: string;
    };

/** A task to submit. */
export interface NewTask {
  readonly taskId: TaskId;
  readonly spec: TaskSpec;
}

/** How failed attempts are retried. */
export interface RetryPolicy {
  /** Maximum number of attempts, including the first. At least 1. */
  readonly attemptsMax: number;
  /** The wait after the first failure, in milliseconds. It doubles with each further failure, with jitter. */
  readonly backoffMs: number;
  /** The maximum wait, in milliseconds. */
  readonly backoffMaxMs: number;
}

/** The options that a worker can take from a handler's defaults. */
export type DefaultableOption = 'retries' | 'backoffMs' | 'backoffMaxMs' | 'timeoutMs';

/** A span in W3C Trace Context format. */
export interface TraceContext {
  readonly traceparent: string;
  readonly tracestate?: string;
  /** `child` makes attempt spans children of this span. Otherwise they link to it. */
  readonly as?: 'child';
}

/** Maximum combined length of `traceparent` and `tracestate`. */
export const TRACE_CHARACTERS_MAX = 512;

/** The schedule tick that a task runs for. */
export interface ScheduleTick {
  readonly name: string;
  /** The scheduled time in milliseconds since the epoch, not the actual start time. */
  readonly at: number;
  /** The scheduled time of the previous tick. */
  readonly previousAt?: number;
  /** How long after the scheduled time it was submitted. */
  readonly lateMs: number;
  /** Number of missed ticks that this run also covers. */
  readonly missed: number;
  readonly reason: 'tick' | 'run' | 'backfill';
}

/** Amounts of counted resources by name, such as `{ cpu: 4, memory: 16384 }`. Sizes are in MiB. */
export type Resources = Readonly<Record<string, number>>;

/** The ids of a worker's devices by resource name, such as `{ gpu: ['0', '1'] }`. */
export type Devices = Readonly<Record<string, readonly string[]>>;

/** One part of a sharded task. */
export interface Shard {
  /** From 0 to `count` - 1. */
  readonly index: number;
  readonly count: number;
}

/** The task spec, stored in the znode `tasks/<bucket>/<taskId>`. Only manual changes and `handlerOnce` rewrite it. */
export interface TaskSpec {
  readonly work: Work;
  /** The queue name: up to 128 letters, digits, `.`, `_` and `-`. Default: `default`. */
  readonly queue: string;
  /** From -1000 to 1000. Higher priorities start first among a worker's queues. Default: 0. */
  readonly priority: number;
  /**
   * The earliest start time in milliseconds since the epoch, or 0 for no delay. Like `submittedAt`, it is written on
   * the submitter's clock. Readers convert it to the coordinators' clock, so only the difference between the two
   * matters.
   */
  readonly notBefore: number;
  /** The time limit of one attempt in milliseconds, or 0 for none. */
  readonly timeoutMs: number;
  readonly retry: RetryPolicy;
  /**
   * The options that the submitter set to their built-in default, such as `retries: 0`. A handler's defaults replace
   * only built-in defaults that are not listed here.
   */
  readonly explicit?: readonly string[];
  /** `once` makes it an at-most-once task (invariant I5). It finishes as `lost` if its outcome is unknown. */
  readonly repeat: 'repeatable' | 'once';
  /** Set by the primary if `repeat` is `once` because of the handler's default. It describes the write that set it. */
  readonly handlerOnce?: {
    /** The version that the write gave the task's znode. */
    readonly version: number;
    /** The time of the write before it, from which the deadlines keep counting. */
    readonly previousWriteAt: number;
  };
  /** Up to 4 concurrency keys, each `family:value`. */
  readonly keys?: readonly string[];
  /** It holds its serial keys while it waits for a retry or after a deferral, so that later tasks do not pass it. */
  readonly keepOrder?: true;
  /** What each start takes from the rate limit of a key, by key or family. Default: 1. */
  readonly cost?: Readonly<Record<string, number>>;
  /** Up to 8 labels that its worker must have. */
  readonly on?: Readonly<Record<string, string>>;
  /** The memory per task that its worker must offer, in MiB. */
  readonly memoryMb?: number;
  /** The resources that it holds on its worker while it runs. */
  readonly needs?: Resources;
  /** It expires unless its first attempt starts within this time after it is due. */
  readonly startWithinMs?: number;
  /** It is cancelled unless it finishes within this time after it is due. */
  readonly deadlineMs?: number;
  /** How long it is kept after it finishes, unless the cluster's retention is shorter. */
  readonly retainMs?: RetainTimes;
  /** Its part of a sharded task. */
  readonly shard?: Shard;
  /** The tenant that it belongs to. Tenants with waiting tasks share the slots by weight. */
  readonly fairnessKey?: string;
  /** Up to 16 searchable tags. */
  readonly tags?: Tags;
  /** The schedule and tick that submitted it. */
  readonly schedule?: ScheduleTick;
  /** The task that submitted it. */
  readonly parent?: TaskId;
  /**
   * `true`: it is cancelled with its parent. `false`: it never is. Otherwise only a cancellation with `cascade` reaches it.
   */
  readonly attached?: boolean;
  /** Marks the task of a workflow's clean-up step. It is not attached, but a forced cancellation of the workflow ends it. */
  readonly cleanUp?: true;
  /** The task that it reruns with changes. The original is left unchanged. */
  readonly retryOf?: TaskId;
  /** Who submitted it, if given. */
  readonly by?: string;
  /** Its deduplication key. At most one task per key is unfinished. */
  readonly unique?: UniqueKey;
  /** The webhook URL to notify when it finishes. */
  readonly notify?: string;
  /** The span that submitted it. */
  readonly trace?: TraceContext;
  /** Number of changes while it waited: moves to another queue, immediate starts, and `handlerOnce`. */
  readonly moved?: number;
  /** Orders tasks with a serial key that were submitted in one transaction. */
  readonly position?: number;
  /** The submission time on the submitter's clock. */
  readonly submittedAt: number;
}

/** Why an attempt failed. */
export interface TaskError {
  /**
   * `handler_failed` (it threw), `handler_exited` (process.exit, a crash, out of memory), `handler_unknown`,
   * `command_failed` (exit code or signal), `timed_out`, `worker_lost`, `worker_stopped`, `cancelled`, `payload_invalid`,
   * `result_invalid`, `deferred` (it threw `RetryAfter`), `deferred_too_often`, or `spec_invalid` (the primary could not read the spec).
   */
  readonly code: string;
  readonly message: string;
  /** The stack trace, followed by those of the causes. */
  readonly stack?: string;
  /** The `code` property of the thrown error, such as `ECONNREFUSED`. */
  readonly errorCode?: string;
  readonly cause?: ErrorDetail;
  /** The members of an `AggregateError`. */
  readonly errors?: readonly ErrorDetail[];
  /** Number of members that did not fit into `errors`. */
  readonly errorsOmitted?: number;
  /** Set if the command wrote more than `stdout` holds. */
  readonly stdoutTruncated?: true;
  readonly stderrTruncated?: true;
  /** A command's exit code. */
  readonly exitCode?: number;
  readonly signal?: string;
  /** The tail of a command's output, at most 8 KiB per stream. */
  readonly stdout?: string;
  readonly stderr?: string;
  /** For a workflow: how each step finished (`succeeded`, `failed`, or the reason why it was skipped). */
  readonly steps?: Readonly<Record<string, { readonly state: string; readonly message?: string }>>;
  /** For a broadcast: the outcome on each host. */
  readonly hosts?: Readonly<Record<string, { readonly outcome: string; readonly message?: string }>>;
}

/** A cause or member of a thrown error. One `TaskError` holds at most 16 of these. */
export interface ErrorDetail {
  readonly name?: string;
  readonly code?: string;
  /** Truncated to 500 characters. */
  readonly message: string;
  readonly cause?: ErrorDetail;
  readonly errors?: readonly ErrorDetail[];
  readonly errorsOmitted?: number;
}

/** The possible outcomes of a task. */
export type Outcome = (typeof OUTCOMES)[number];

/** Every `Outcome`. */
export const OUTCOMES = ['succeeded', 'failed', 'cancelled', 'lost', 'expired'] as const;

/** Retention times in milliseconds. An absent outcome has the cluster's retention. */
export type RetainTimes = { readonly [Name in Outcome]?: number };

/** A task's final status, stored in the znode `statuses/<bucket>/<taskId>`. Written once and never changed. */
export interface TaskStatus {
  readonly outcome: Outcome;
  /** The handler's return value, or `{ exitCode, stdout, stderr }` for a command. Present only on success. */
  readonly result?: unknown;
  /** Replaces a large result. `finished()` and `result()` download it. */
  readonly resultBlob?: BlobReference;
  readonly error?: TaskError;
  /** Number of attempts started. */
  readonly attempts: number;
  /** How many of those were deferred with `RetryAfter`. Absent if none was. */
  readonly deferrals?: number;
  /** How many of those only resumed the task after a suspension. Absent if none did. */
  readonly resumptions?: number;
  /** The worker of the last attempt. */
  readonly workerId?: string;
  /** That worker's host. */
  readonly host?: string;
  /** That worker's `release` label. */
  readonly release?: string;
  /** When the last attempt started or, if it was a resumption, the attempt that it continued. */
  readonly startedAt?: number;
  readonly finishedAt: number;
  /** The tail of the last attempt's handler output: at most `LOG_BYTES_MAX`, and less on success. */
  readonly log?: string;
  /** Where the output of a task that was suspended is kept, oldest first. */
  readonly logSegments?: readonly LogSegment[];
  /** Up to `HISTORY_MAX` earlier attempts, oldest first. */
  readonly history?: readonly PastAttempt[];
  /** Who cancelled it and why, if given. */
  readonly cancellation?: Cancellation;
  /**
   * The task that submitted it. This task is retained while its parent is unfinished. The worker copies it from the
   * spec, so it is missing if no worker finished the task, or one of an earlier release did.
   */
  readonly parent?: TaskId;
  /** The retention time for this outcome that the worker knew, which may be a default of the handler. */
  readonly retainMs?: number;
}

/** The output between two suspensions. If an attempt has segments, its stored tail ends where the last one ends. */
export interface LogSegment {
  /** The attempt number in the records, where resumptions count. */
  readonly attempt: number;
  readonly workerId: string;
  readonly host?: string;
  /** Its byte offset in the log of the attempt that it continues. */
  readonly from: number;
  readonly bytes: number;
}

/** Identifies a write outside the steps of a durable handler. Every replay gives it the same position. */
export interface ReplayPosition {
  /** The number of the last outcome that the handler had received. */
  readonly outcome: number;
  /** Counts the writes since that outcome. */
  readonly write: number;
}

/** The logged output that a replay writes again. */
export interface LoggedOutput {
  /** The last write of a durable handler. */
  readonly position?: ReplayPosition;
  /** The hashes of a workflow's lines, whose order differs between replays. */
  readonly hashes?: readonly string[];
}

/** A summary of a finished attempt. */
export interface PastAttempt {
  /** Starts at 1. */
  readonly attempt: number;
  readonly workerId: string;
  readonly host?: string;
  /** That worker's `release` label. */
  readonly release?: string;
  /** Missing if it never started, or its worker was lost. */
  readonly startedAt?: number;
  readonly endedAt: number;
  /** `succeeded`, or its error code. */
  readonly code: string;
  /** The start of its error message. */
  readonly message?: string;
}

/** A cancellation request, stored in the znode `cancels/<bucket>/<taskId>`, which may be empty. */
export interface Cancellation {
  readonly by?: string;
  readonly reason?: string;
  /** Skips the clean-up steps of a durable handler or workflow. */
  readonly force?: true;
  /** Also cancels the task's descendants. */
  readonly cascade?: true;
  /** The kind of canceller, such as `handler`, unless the other fields imply it. */
  readonly source?: string;
}

/** A cancellation request as stored. */
export interface CancellationRequest extends Cancellation {
  /** The task with the same deduplication key that replaced it. */
  readonly replacedBy?: TaskId;
}

/** The record of earlier attempts, stored in the znode `retries/<bucket>/<taskId>` until the task finishes. */
export interface RetryRecord {
  /** Number of attempts started so far. */
  readonly attempts: number;
  /** Number of attempts that did not use up a retry: lost with their worker, stopped with it, or deferred. */
  readonly workersLost: number;
  /** How many of those ended without a crash, which does not count against the task. */
  readonly workersStopped?: number;
  /** How many of those were deferred with `RetryAfter`. */
  readonly deferrals?: number;
  /** Number of attempts that only resumed the task after a suspension. */
  readonly resumptions?: number;
  /** The earliest start of the next attempt, on the coordinators' clock. */
  readonly notBefore: number;
  /** Present if the task is suspended. It may then resume before `notBefore`. */
  readonly suspended?: WakeConditions;
  /** The concurrency keys that the task holds until its next attempt. */
  readonly keeps?: readonly string[];
  /** The task has received its cancellation, which therefore does not end this wait. */
  readonly cleaningUp?: true;
  /** With `suspended`: the start of the attempt that the next one continues. */
  readonly startedAt?: number;
  readonly lastError?: TaskError;
  /** The tail of the last attempt's handler output, at most `LOG_BYTES_MAX`. */
  readonly log?: string;
  /** Where the output of a task that was suspended is kept, oldest first. */
  readonly logSegments?: readonly LogSegment[];
  /** With `suspended`: the progress that the task last reported. */
  readonly progress?: Progress;
  /** With `suspended`: the output that the next replay must not log again. */
  readonly logged?: LoggedOutput;
  /** Up to `HISTORY_MAX` attempts, oldest first. */
  readonly history?: readonly PastAttempt[];
}

/**
 * A task's current assignment, stored in the znode `assignments/<workerId>/<taskId>`. Its czxid is the fencing token.
 */
export interface Assignment {
  /** The attempt number, starting at 1. */
  readonly attempt: number;
  /** Number of earlier attempts that were lost with their worker. */
  readonly workersLost: number;
  /** How many of those workers were stopped gracefully. */
  readonly workersStopped?: number;
  /** Copied from the spec, so that a lost worker's tasks can be reassigned without reading their specs. */
  readonly repeat: TaskSpec['repeat'];
  /** Set by the primary to cancel the running attempt. The worker sees a `data_changed` event. */
  readonly cancel?: 'requested';
  /** Who cancelled it and why, if given. */
  readonly cancellation?: Cancellation;
  /**
   * Set by the primary for an at-most-once task, if the worker announces starts. The worker removes it before starting
   * the attempt, so while it is present the attempt has definitely not started.
   */
  readonly started?: 'not_yet';
  /** Set if it took tokens from a rate limit. A worker that gets it later than this hands it back to pay again. */
  readonly startWithinMs?: number;
  /** Set if earlier attempts have left no checkpoint, journal or streams, so the worker need not look for them. */
  readonly left?: 'nothing';
  /** The batch that first assigned the task. The same attempt continues. */
  readonly batch?: string;
}

/** The implicit assignment of every task in a batch. */
export const FIRST_ATTEMPT: Assignment = { attempt: 1, workersLost: 0, repeat: 'repeatable' };

/**
 * Tasks assigned to a worker together for their first attempt, stored in the znode `batches/<workerId>/<name>`. The
 * worker owns a task while this znode exists and the task has no status or retry record.
 */
export interface BatchRecord {
  readonly taskIds: readonly TaskId[];
}

/**
 * A worker's registration, stored in the ephemeral znode `workers/<workerId>`. Ids are never reused: a worker that
 * loses its session registers under a new one. So no worker is running the tasks assigned to a missing id.
 */
export interface WorkerRecord {
  readonly host: string;
  readonly pid: number;
  /** Maximum number of concurrent attempts. */
  readonly slots: number;
  readonly queues: readonly string[];
  /** The handlers that it has loaded. */
  readonly handlers: readonly string[];
  /** Those of them that have the default `once`. */
  readonly onceHandlers?: readonly string[];
  /** Includes `commands` if it may run commands. */
  readonly runs: readonly ('handlers' | 'commands')[];
  /** `draining`: it finishes its tasks and takes no new ones. */
  readonly phase: 'accepting' | 'draining';
  /** Set if it is `draining` only because its connection has broken. */
  readonly isDisconnected?: true;
  readonly labels: Readonly<Record<string, string>>;
  /** The memory available to each task in MiB, if known. */
  readonly memoryMb?: number;
  /** The resources that its tasks share, including the number of each kind of device. */
  readonly resources?: Resources;
  /** The resources that are devices. A task holds whole devices. */
  readonly devices?: Devices;
  /** Its tasks that run no code while they wait for the blob store. They do not count towards the limits of their queues. */
  readonly awaitingStore?: readonly TaskId[];
  /** Set while one of its tasks holds resources and waits for another task. */
  readonly hasBlockedHolder?: true;
  readonly fleet: string;
  readonly startedAt: number;
  /** `starts`: it removes `started` from an assignment before it starts the attempt. */
  readonly announces?: 'starts';
  /** The address that serves its tasks' output: `http://host:port`. */
  readonly logs?: string;
  /** `batches`: it also accepts batch assignments. */
  readonly takes?: 'batches';
  /** `run`: it runs workflows, which need no loaded handler. */
  readonly workflows?: 'run';
  /** The features that it supports. Workers of earlier releases list none. */
  readonly features?: readonly string[];
}

/** A worker's host and release, kept for after it is gone. */
export interface WorkerOrigin {
  readonly host: string;
  readonly release: string | undefined;
}

export function toWorkerOrigin({ host, labels }: Pick<WorkerRecord, 'host' | 'labels'>): WorkerOrigin {
  return { host, release: labels.release || undefined };
}

/** The state saved for a task's next attempt, stored in the znode `checkpoints/<bucket>/<taskId>` until it finishes. */
export interface CheckpointRecord {
  /** Absent if the record has only `payload`. */
  readonly state?: unknown;
  /** Replaces a large state, which is then null. */
  readonly stateBlob?: BlobReference;
  /** The attempt that saved it. */
  readonly attempt: number;
  /** Present if the schema of a plain handler has accepted the payload. */
  readonly payload?: RecordedPayload;
}

/** How to build the output of a payload schema from the submitted payload. It has one of the two fields. */
export interface RecordedPayload {
  readonly json?: string;
  /** The JSON, compressed with raw deflate, in base64. */
  readonly deflated?: string;
}

/** A signal as a wait receives it. */
export interface ReceivedSignal {
  readonly name: string;
  readonly payload?: unknown;
  /** Replaces a large payload in a stored signal. */
  readonly payloadBlob?: BlobReference;
  /** Who sent it, if given. */
  readonly by?: string;
}

/** A try of a step that threw or timed out. Times are milliseconds since the epoch on the coordinators' clock. */
export interface FailedTry {
  /** The `attempt` that the step's function received, from 1. */
  readonly attempt: number;
  readonly startedAt: number;
  readonly finishedAt: number;
  readonly error: ErrorDetail;
  /** The start of the stack trace. */
  readonly stack?: string;
  /** A bounded copy of the error's own properties, such as `status` and `responseBody`, without obvious credentials. */
  readonly fields?: Readonly<Record<string, unknown>>;
}

/**
 * A step, sleep or signal wait of a durable task, stored in the znode `steps/<bucket>/<taskId>/<hash of name>`. Times
 * are milliseconds since the epoch on the coordinators' clock.
 */
export interface JournalEntry {
  /** Unique within the task. */
  readonly name: string;
  readonly kind: 'step' | 'sleep' | 'signal';
  /**
   * `pending`: a wait that is not decided, or a step that waits for its next try. A sleep needs no second write, so it
   * may stay `pending` after `wakeAt`. An entry in another state never changes, except in a manual retry.
   */
  readonly state: 'pending' | 'succeeded' | 'failed';
  /** The result of a step. */
  readonly value?: unknown;
  /** Replaces a large result in a stored entry. */
  readonly valueBlob?: BlobReference;
  /** The final error if it has failed, or the error of a pending step's last try. */
  readonly error?: TaskError;
  /** Properties of the error that a step threw, with their types. `error` has only text. */
  readonly errorProperties?: Readonly<Record<string, string | number>>;
  /**
   * The position of its outcome among those that the handler has received. A replay delivers them in this order. Absent
   * while it is pending, and if a worker of version 1.1 recorded it.
   */
  readonly order?: number;
  /** When a sleep ends, a signal wait times out, or a step is tried again. */
  readonly wakeAt?: number;
  /** Number of failed tries of a step. */
  readonly failures?: number;
  /** The failed tries of a step, oldest first. Of many or large ones, those in the middle are shortened or left out. */
  readonly failedTries?: readonly FailedTry[];
  /** Marks a step that has an `undo`, and has had or may have had its effect. */
  readonly undoable?: true;
  /** The step that this one undoes. */
  readonly undoes?: string;
  /** Marks a step of a `catch` or `finally` block, or an undo that has not succeeded. Set by `steps()`, and not stored. */
  readonly cleanUp?: true;
  /** How often a manual retry has given the step a new idempotency key. */
  readonly generation?: number;
  /** The signal names that a wait accepts. */
  readonly signals?: readonly string[];
  /** Marks a pending signal wait that its handler does not listen to, for example because it has lost a race. */
  readonly closed?: true;
  /** The signal that decided a wait. A wait that has succeeded without one has timed out. */
  readonly signal?: ReceivedSignal;
  readonly startedAt: number;
  readonly finishedAt?: number;
}

/** What a suspended task waits for. It resumes when any one condition holds, or to receive its cancellation. */
export interface WakeConditions {
  /** The earliest timer, on the coordinators' clock. */
  readonly until?: number;
  /** A signal with one of these names is pending. */
  readonly signals?: readonly string[];
  /** One of these tasks has finished. */
  readonly anyOf?: readonly TaskId[];
  /** All of these tasks have finished. */
  readonly allOf?: readonly TaskId[];
}

/** The owner of a journal, stored in the znode `steps/<bucket>/<taskId>`. */
export interface JournalRecord {
  /** The task's `submittedAt`, which tells it apart from a deleted task with the same id. */
  readonly submittedAt: number;
  /** The run that began the journal. The ids of children derive from it. */
  readonly firstRun: number;
  /** The run that last loaded the journal. */
  readonly run: number;
  /** Whether the handler that began it had a payload schema. Absent for a workflow, and before version 1.3. */
  readonly hasSchema?: boolean;
}

/** A signal that has not been consumed, stored in the znode `signals/<bucket>/<taskId>/<name>~<hash of id>`. */
export interface SignalRecord extends ReceivedSignal {
  /** The `submittedAt` of the task that it was sent to. */
  readonly submittedAt: number;
  /** For an answer, whose znode is `~answer~<hash of the entry's name>~<name>`: the wait and the run that it was sent to. */
  readonly wait?: string;
  readonly run?: number;
}

/** A task's progress, as reported by its handler. */
export interface Progress {
  /** From 0 to 1. */
  readonly fraction: number;
  readonly note?: string;
  /** When it was reported, in milliseconds since the epoch. */
  readonly at: number;
}

/**
 * The progress of a worker's tasks, in the ephemeral znode `progress/<workerId>`. Only a hint: it may lag or be
 * missing.
 */
export interface ProgressRecord {
  readonly tasks: Readonly<Record<string, Progress>>;
}

/**
 * The current primary, stored in the znode `primary`. That znode's version is the epoch, which fences all its writes.
 */
export interface PrimaryRecord {
  readonly masterId: string;
  readonly host: string;
  readonly pid: number;
  /** When it took over, on its own clock. */
  readonly since: number;
  /** Its election priority; lower ranks lead. Masters of earlier releases have none. */
  readonly rank?: number;
  /** `batches`: it treats the tasks in a batch as assigned. */
  readonly knows?: 'batches';
  /** The features that it supports. Masters of earlier releases list none. */
  readonly features?: readonly string[];
  /** Present while the terms of this master keep failing. */
  readonly failing?: PrimaryFailure;
}

/** Why a primary is unhealthy. */
export interface PrimaryFailure {
  /** Number of consecutive failed terms. */
  readonly terms: number;
  /** The last error. */
  readonly reason: string;
}

/** A namespace's state, stored in its root znode `namespaces/<name>`. */
export interface NamespaceRecord {
  /** `deleting`: its deletion has started, and masters have left it. */
  readonly phase: 'in_use' | 'deleting';
  /** Set until it has inherited the default namespace's roles, because its creation may be interrupted. */
  readonly roles?: 'to_inherit';
  readonly bounds?: NamespaceBounds;
}

/** A namespace's resource limits. An absent field means unlimited. */
export interface NamespaceBounds {
  /** Waiting and running tasks. */
  readonly tasks?: number;
  /** All stored data, including finished tasks. */
  readonly bytes?: number;
  readonly workers?: number;
}

/** Why a namespace currently rejects tasks, stored in the znode `full`, which is otherwise empty. */
export interface Fullness {
  readonly bound: 'tasks' | 'bytes';
  readonly max: number;
}

/** Maximum size of a payload, result, checkpoint, step result or signal as JSON. Pass larger data by address. */
export const VALUE_BYTES_MAX = 32 * 1024 * 1024;

/** Maximum size of a spec or status. A value that does not fit goes to the blob store. */
export const RECORD_BYTES_MAX = 256 * 1024;

/** The highest priority. Its negative is the lowest. */
export const PRIORITY_MAX = 1_000;

/** Maximum number of retries. */
export const RETRIES_MAX = 1_000;

/** Maximum memory in MiB that a worker may offer or a task may require. */
export const MEMORY_MB_MAX = 1_048_576;

/** Bytes of output kept for a failed attempt. */
export const LOG_BYTES_MAX = 16 * 1024;

/** Bytes of output kept for a successful attempt. These are many, and rarely read. */
export const SUCCESS_LOG_BYTES_MAX = 1024;

/** Number of attempts kept in a task's history. */
export const HISTORY_MAX = 10;

/** Maximum length of a cancellation reason. */
export const CANCEL_REASON_MAX = 500;

/** Maximum size of an inline checkpoint as JSON. */
export const CHECKPOINT_BYTES_MAX = 64 * 1024;

/** Maximum size of a progress note. */
export const PROGRESS_NOTE_BYTES_MAX = 120;

/** Maximum number of tasks per worker that show progress. The most recent reports are kept. */
export const PROGRESS_TASKS_MAX = 500;

/** The defaults of a spec: one attempt, no time limit, no delay, and the queue `default`. */
export const SPEC_DEFAULTS = {
  queue: 'default',
  priority: 0,
  notBefore: 0,
  timeoutMs: 0,
  repeat: 'repeatable',
  retry: { attemptsMax: 1, backoffMs: 1000, backoffMaxMs: 60_000 },
} as const satisfies Partial<TaskSpec>;

/** The stored record types, by name. */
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

/** The name of a stored record type. */
export type RecordName = keyof Records;

/** The name of the handler that runs the tasks for which its worker has no other handler. */
export const FALLBACK_HANDLER = '*';
