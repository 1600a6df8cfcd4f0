import type { Tags } from './tags.ts';
import type { TaskId } from './task-id.ts';
import type { UniqueKey, UniqueRecord } from './unique-key.ts';

export { parseWorkflowName, workflowHandler } from './workflow-handler.ts';
export type { TaskId };

/** What a task runs: a handler that a worker has loaded, or a command (`argv`, no shell unless `shell` is given). */
export type Work =
  | { readonly kind: 'handler'; readonly handler: string; readonly payload: unknown }
  | {
      readonly kind: 'command';
      readonly argv: readonly string[];
      readonly cwd?: string;
      readonly env?: Readonly<Record<string, string>>;
      /** A line for `/bin/sh -c`; `argv` then becomes its `$0 $1 …`. */
      readonly shell?: string;
    };

/** A task with what it asks, before it is submitted. */
export interface NewTask {
  readonly taskId: TaskId;
  readonly spec: TaskSpec;
}

/** When a failed attempt is followed by another. */
export interface RetryPolicy {
  /** The most attempts there may be, the first included; at least 1. */
  readonly attemptsMax: number;
  /** The wait after the first failure, milliseconds; it doubles with each further one, with jitter. */
  readonly backoffMs: number;
  /** The longest wait, milliseconds. */
  readonly backoffMaxMs: number;
}

/** A span, as W3C Trace Context writes it in headers. */
export interface TraceContext {
  readonly traceparent: string;
  readonly tracestate?: string;
  /** `child`: the spans of attempts are below it. Otherwise they link to it. */
  readonly as?: 'child';
}

/** Both fields of it together have at most so many characters. */
export const TRACE_CHARACTERS_MAX = 512;

/** The tick of a schedule that a task is for. */
export interface ScheduleTick {
  readonly name: string;
  /** The moment that was meant, milliseconds since the epoch; not when it runs. */
  readonly at: number;
  /** The tick before it. */
  readonly previousAt?: number;
  /** How much later it was submitted. */
  readonly lateMs: number;
  /** How many ticks it stands for beside its own. */
  readonly missed: number;
  readonly reason: 'tick' | 'run' | 'backfill';
}

/** What was asked: immutable once submitted (znode `tasks/<bucket>/<taskId>`). */
export interface TaskSpec {
  readonly work: Work;
  /** The queue it waits in; `default` unless given. Letters, digits, `.`, `_`, `-`; at most 128. */
  readonly queue: string;
  /** Higher goes first among the waiting tasks of a worker's queues; -1000 … 1000, 0 unless given. */
  readonly priority: number;
  /**
   * Not started before this time (milliseconds since the epoch); 0 = at once. Written by the submitter's clock, as
   * `submittedAt` is; read by that of the coordinators (`readingOfSpec`), so that only the time between the two counts.
   */
  readonly notBefore: number;
  /** The most milliseconds one attempt may run; 0 = no limit. */
  readonly timeoutMs: number;
  readonly retry: RetryPolicy;
  /** `once`: never started twice, whatever happens (invariant I5); it ends `lost` when nobody can know. */
  readonly repeat: 'repeatable' | 'once';
  /** Keys `family:value` that limit how many tasks run at the same time; at most 4. */
  readonly keys?: readonly string[];
  /** Labels that its worker must have, each with this value; at most 8. */
  readonly on?: Readonly<Record<string, string>>;
  /** The memory that its worker must offer to each task, mebibytes. */
  readonly memoryMb?: number;
  /** What people find it by; at most 16. */
  readonly tags?: Tags;
  /** The schedule that made it, and the tick that it is for. */
  readonly schedule?: ScheduleTick;
  /** The task whose attempt has submitted it. */
  readonly parent?: TaskId;
  /** The task that it repeats, with changes: that one stays as it is. */
  readonly retryOf?: TaskId;
  /** Who has submitted it, where that was said. */
  readonly by?: string;
  /** The key of which there is at most one unfinished task. */
  readonly unique?: UniqueKey;
  /** Who is told of its end: an address that takes webhooks. */
  readonly notify?: string;
  /** The span that has submitted it. */
  readonly trace?: TraceContext;
  /** How often somebody has changed it while it waited: put it into another queue, or had it start at once. */
  readonly moved?: number;
  /** Orders tasks with a serial key that were submitted in one transaction. */
  readonly position?: number;
  /** When it was submitted, by the submitter's clock. */
  readonly submittedAt: number;
}

/** Why an attempt did not succeed. */
export interface TaskError {
  /**
   * `handler_failed` (it threw), `handler_exited` (process.exit, a crash, out of memory), `handler_unknown`,
   * `command_failed` (exit code or signal), `timed_out`, `worker_lost`, `cancelled`, `payload_invalid`, `result_invalid`,
   * `spec_invalid` (the primary could not read what was asked).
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
  /** For a command: what it exited with. */
  readonly exitCode?: number;
  readonly signal?: string;
  /** The last bytes of what a command wrote (at most 8 KiB each). */
  readonly stdout?: string;
  readonly stderr?: string;
  /** For a workflow: how each step finished (`succeeded`, `failed`, or the reason why it was skipped). */
  readonly steps?: Readonly<Record<string, { readonly state: string; readonly message?: string }>>;
}

/** A cause or member of a thrown error. One `TaskError` holds at most 16 of these. */
export interface ErrorDetail {
  readonly name?: string;
  readonly code?: string;
  /** Cut after 500 characters. */
  readonly message: string;
  readonly cause?: ErrorDetail;
  readonly errors?: readonly ErrorDetail[];
  readonly errorsOmitted?: number;
}

/** How a task can end. */
export type Outcome = 'succeeded' | 'failed' | 'cancelled' | 'lost' | 'expired';

/** The final status of a task (znode `statuses/<bucket>/<taskId>`): it exists once, and never changes. */
export interface TaskStatus {
  readonly outcome: Outcome;
  /** What the handler returned, or for a command `{ exitCode, stdout, stderr }`. Only when succeeded. */
  readonly result?: unknown;
  readonly error?: TaskError;
  /** How many attempts were started. */
  readonly attempts: number;
  /** The worker of the last attempt. */
  readonly workerId?: string;
  /** The host of that worker. */
  readonly host?: string;
  /** The release that it ran: its label `release`. */
  readonly release?: string;
  readonly startedAt?: number;
  readonly finishedAt: number;
  /** The end of what the last attempt of a handler wrote, at most `LOG_BYTES_MAX`; less of one that succeeded. */
  readonly log?: string;
  /** The attempts before the last, the oldest first: at most `HISTORY_MAX`. */
  readonly history?: readonly PastAttempt[];
  /** Who did not want it any more, where that was said. */
  readonly cancellation?: Cancellation;
  /**
   * The task that has submitted it: as long as that is unfinished, this one is kept. Copied from the specification by its
   * worker; missing where none has ended it, or one of an earlier release.
   */
  readonly parent?: TaskId;
}

/** An attempt that is over, in short. */
export interface PastAttempt {
  /** Counted from 1. */
  readonly attempt: number;
  readonly workerId: string;
  readonly host?: string;
  /** The label `release` of that worker. */
  readonly release?: string;
  /** Missing when it was not started, or nobody is left to say when. */
  readonly startedAt?: number;
  readonly endedAt: number;
  /** `succeeded`, or the code of its error. */
  readonly code: string;
  /** The first words of its error. */
  readonly message?: string;
}

/** A wish that a task be cancelled (znode `cancels/<bucket>/<taskId>`, which may be empty). */
export interface Cancellation {
  readonly by?: string;
  readonly reason?: string;
}

/** The same, as it stands in that znode. */
export interface CancellationRequest extends Cancellation {
  /** The task that has taken its place, with the same unique key. */
  readonly replacedBy?: TaskId;
}

/** What earlier attempts left behind (znode `retries/<bucket>/<taskId>`): present only while a task waits or runs again. */
export interface RetryRecord {
  /** How many attempts were started so far. */
  readonly attempts: number;
  /** How many of them ended with their worker rather than by their own fault; these do not use up the policy. */
  readonly workersLost: number;
  /** How many of those workers were stopped on purpose: that says nothing against the task. */
  readonly workersStopped?: number;
  /** The next attempt starts no earlier, by the coordinators' clock. */
  readonly notBefore: number;
  readonly lastError?: TaskError;
  /** The end of what the last attempt of a handler wrote, at most `LOG_BYTES_MAX`. */
  readonly log?: string;
  /** These attempts, the oldest first: at most `HISTORY_MAX`. */
  readonly history?: readonly PastAttempt[];
}

/** Who is on a task now (znode `assignments/<workerId>/<taskId>`); its czxid is the fencing token. */
export interface Assignment {
  /** Which attempt this is, counted from 1. */
  readonly attempt: number;
  /** How many earlier attempts ended with their worker. */
  readonly workersLost: number;
  /** How many of those workers were stopped on purpose. */
  readonly workersStopped?: number;
  /** Copied from the specification, so that a lost worker's assignments can be moved without reading those. */
  readonly repeat: TaskSpec['repeat'];
  /** Set by the primary while the attempt runs (`data_changed` tells the worker): it is to end as `cancelled`. */
  readonly cancel?: 'requested';
  /** Who wants that, where it was said. */
  readonly cancellation?: Cancellation;
  /**
   * Set by the primary for a task that may run only once, where the worker announces starts; the worker removes it before
   * it starts the attempt. As long as it is there, the attempt has certainly not begun.
   */
  readonly started?: 'not_yet';
  /** The batch in which the worker was given it: the same attempt goes on. */
  readonly batch?: string;
}

/** What a batch says of each of its tasks. */
export const FIRST_ATTEMPT: Assignment = { attempt: 1, workersLost: 0, repeat: 'repeatable' };

/**
 * Tasks that a worker was given together, for a first attempt each (znode `batches/<workerId>/<name>`). A task is its worker's
 * as long as the znode is there, and the task has neither a status nor a retry record.
 */
export interface BatchRecord {
  readonly taskIds: readonly TaskId[];
}

/**
 * What a worker says of itself (ephemeral znode `workers/<workerId>`). A workerId is never used again: a worker that has
 * lost its session registers under a new one, so whatever is assigned to an id that is gone has nobody working on it.
 */
export interface WorkerRecord {
  readonly host: string;
  readonly pid: number;
  /** How many attempts it runs at the same time. */
  readonly slots: number;
  readonly queues: readonly string[];
  /** The handlers that it has loaded. */
  readonly handlers: readonly string[];
  /** `commands` when it may run commands as well. */
  readonly runs: readonly ('handlers' | 'commands')[];
  /** `draining`: it finishes what it has and takes nothing new. */
  readonly phase: 'accepting' | 'draining';
  readonly labels: Readonly<Record<string, string>>;
  /** The memory that each task may take, mebibytes, where that is known. */
  readonly memoryMb?: number;
  readonly fleet: string;
  readonly startedAt: number;
  /** `starts`: it removes `started` from an assignment before it starts the attempt. */
  readonly announces?: 'starts';
  /** Where what its tasks write can be asked for: `http://host:port`. */
  readonly logs?: string;
  /** `batches`: it takes tasks in batches too. */
  readonly takes?: 'batches';
  /** `run`: it runs workflows, of which it needs to have loaded nothing. */
  readonly workflows?: 'run';
}

/** Where a worker ran and what, for those who ask when it is gone. */
export interface WorkerOrigin {
  readonly host: string;
  readonly release: string | undefined;
}

/** The place of a worker, by what it says of itself. */
export function toWorkerOrigin({ host, labels }: Pick<WorkerRecord, 'host' | 'labels'>): WorkerOrigin {
  return { host, release: labels.release || undefined };
}

/** What attempts of a task have saved for the next one (znode `checkpoints/<bucket>/<taskId>`); gone when it is finished. */
export interface CheckpointRecord {
  readonly state: unknown;
  /** Which attempt has saved it. */
  readonly attempt: number;
}

/** How far a task is, as its handler says. */
export interface Progress {
  /** From 0 to 1. */
  readonly fraction: number;
  readonly note?: string;
  /** When it was said, milliseconds since the epoch. */
  readonly at: number;
}

/** How far the tasks of a worker are (ephemeral znode `progress/<workerId>`). A hint: it may lag behind, or be missing. */
export interface ProgressRecord {
  readonly tasks: Readonly<Record<string, Progress>>;
}

/** Who decides now (znode `primary`); the version of that znode is the epoch, the fence of all it writes. */
export interface PrimaryRecord {
  readonly masterId: string;
  readonly host: string;
  readonly pid: number;
  /** When it took over, by its own clock. */
  readonly since: number;
  /** Who leads when several could: lower goes first. Masters of earlier releases have none. */
  readonly rank?: number;
  /** `batches`: it knows that the tasks of a batch are assigned. */
  readonly knows?: 'batches';
  /** Present while the terms of this master keep failing. */
  readonly failing?: PrimaryFailure;
}

/** Why a primary is unhealthy. */
export interface PrimaryFailure {
  /** How many terms in a row have failed. */
  readonly terms: number;
  /** The last error. */
  readonly reason: string;
}

/** How it stands with a namespace (znode `namespaces/<name>`, under which it lives). */
export interface NamespaceRecord {
  /** `deleting`: somebody deletes it, or began to. No master stands there. */
  readonly phase: 'in_use' | 'deleting';
  /** Until it has those of the default one: whoever makes it may be interrupted. */
  readonly roles?: 'to_inherit';
  readonly bounds?: NamespaceBounds;
}

/** How much a namespace may have; what is not named is not bounded. */
export interface NamespaceBounds {
  /** Tasks that wait or run. */
  readonly tasks?: number;
  /** Of all that it holds, finished tasks too. */
  readonly bytes?: number;
  readonly workers?: number;
}

/** Why a namespace takes no tasks for now (znode `full`, which is empty otherwise). */
export interface Fullness {
  readonly bound: 'tasks' | 'bytes';
  readonly max: number;
}

/** The longest specification or status, bytes: what is larger belongs into a store of its own, and its address here. */
export const RECORD_BYTES_MAX = 256 * 1024;

/** The highest priority; its negative is the lowest. */
export const PRIORITY_MAX = 1_000;

/** The most retries that may be asked for. */
export const RETRIES_MAX = 1_000;

/** The most memory that a worker may offer to a task, and a task ask for, mebibytes. */
export const MEMORY_MB_MAX = 1_048_576;

/** So much is kept of what an attempt wrote that did not succeed, bytes. */
export const LOG_BYTES_MAX = 16 * 1024;

/** The same of one that succeeded: there are many, and few are ever looked at. */
export const SUCCESS_LOG_BYTES_MAX = 1024;

/** So many attempts of a task are remembered. */
export const HISTORY_MAX = 10;

/** The longest reason to cancel a task, characters. */
export const CANCEL_REASON_MAX = 500;

/** The longest state that an attempt can save, bytes of JSON. */
export const CHECKPOINT_BYTES_MAX = 64 * 1024;

/** The longest note on the progress of a task, bytes. */
export const PROGRESS_NOTE_BYTES_MAX = 120;

/** So many tasks of a worker show how far they are, at most: those that said something last. */
export const PROGRESS_TASKS_MAX = 500;

/** What a specification means where it says nothing: one attempt, no limit of time, at once, in queue `default`. */
export const SPEC_DEFAULTS = {
  queue: 'default',
  priority: 0,
  notBefore: 0,
  timeoutMs: 0,
  repeat: 'repeatable',
  retry: { attemptsMax: 1, backoffMs: 1000, backoffMaxMs: 60_000 },
} as const satisfies Partial<TaskSpec>;

/** The records that live in znodes, by kind. */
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
  readonly progress: ProgressRecord;
  readonly cancellation: CancellationRequest;
}

/** The kinds of record that live in znodes. */
export type RecordName = keyof Records;
