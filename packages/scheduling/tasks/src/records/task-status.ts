/* How a task or an attempt has ended. */
import type { BlobReference } from './blob-reference.ts';
import type { TaskId } from './task-id.ts';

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
  /** Set if an undo of the task, or of one of its steps or shards, did not complete. A workflow never allows such a failure. */
  readonly undoFailed?: true;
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
  /**
   * The tail of the last attempt's output: at most `LOG_BYTES_MAX`, and less for a handler that succeeded. A command has
   * it only if it wrote to standard output after standard error.
   */
  readonly log?: string;
  /** Where the output of a task that was suspended is kept, oldest first. */
  readonly logSegments?: readonly LogSegment[];
  /** Up to `HISTORY_MAX` earlier attempts, oldest first. */
  readonly history?: readonly PastAttempt[];
  /** Who cancelled it and why, if given. */
  readonly cancellation?: Cancellation;
  /**
   * The task that submitted it. This task is retained while its parent is unfinished. The worker copies it from the
   * spec, so it is missing if no worker finished the task, and in some stored statuses.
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
  /** The exit code of a command that has failed, if it is recorded. */
  readonly exitCode?: number;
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

/** Bytes of output kept for a failed attempt. */
export const LOG_BYTES_MAX = 16 * 1024;

/** Bytes of output kept for a successful attempt. These are many, and rarely read. */
export const SUCCESS_LOG_BYTES_MAX = 1024;

/** Number of attempts kept in a task's history. */
export const HISTORY_MAX = 10;

/** Maximum length of a cancellation reason. */
export const CANCEL_REASON_MAX = 500;
