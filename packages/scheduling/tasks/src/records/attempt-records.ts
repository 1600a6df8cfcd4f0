/* The records of an unfinished task: its assignment, and what one attempt leaves for the next. */
import type { BlobReference } from './blob-reference.ts';
import type { Guard, Spares } from './guard.ts';
import type { WakeConditions } from './journal-records.ts';
import type { TaskId } from './task-id.ts';
import type { TaskSpec } from './task-spec.ts';
import type { Cancellation, LogSegment, PastAttempt, TaskError } from './task-status.ts';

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

/** The tasks that one call of a batch handler gets. Unlike a batch of assignments, it decides how they run. */
export interface Bundle {
  readonly id: string;
  /** The number of its tasks. */
  readonly size: number;
}

/** Maximum number of tasks in a bundle. */
export const BUNDLE_SIZE_MAX = 1_000;

/** The longest that a batch handler may have a task wait for others. */
export const BATCH_WAIT_MS_MAX = 3_600_000;

/** The record of earlier attempts, stored in the znode `retries/<bucket>/<taskId>` until the task finishes. */
export interface RetryRecord {
  /** Number of attempts started so far. */
  readonly attempts: number;
  /** Number of attempts that did not use up a retry: lost with their worker, stopped with it, or deferred. */
  readonly workersLost: number;
  /** How many of those ended without a crash, which does not count against the task. */
  readonly workersStopped?: number;
  /** How many of those were deferred with `RetryAfter`, or by a circuit breaker. */
  readonly deferrals?: number;
  readonly spares?: Spares;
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
  /** Since when workers have handed the task back, because they lack its key or it has none. */
  readonly awaitsKeySince?: number;
  /** The key that the last of them lacked, which may be that of a child or a signal. Absent if it required one. */
  readonly awaitedKeyId?: string;
  /** With `suspended`: the handler has restarted, so the next attempt pays the task's cost again. */
  readonly beginsRun?: true;
  /** With `suspended`: the start of the attempt that the next one continues. */
  readonly startedAt?: number;
  /** Its batch handler has rejected its last bundle, so the task runs again with this half of it. */
  readonly half?: Bundle;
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
  /** Set if a circuit breaker applies. */
  readonly guard?: Guard;
  /** Set if it counts towards the concurrency limit of its queue. */
  readonly isQueueLimited?: true;
  /** Set if the task's submit has created it under a slot grant. A worker without a free slot hands it back at once. */
  readonly isGranted?: true;
  /**
   * What the task has besides a retry record. With `nothing`, the worker need not look for a checkpoint, journal or streams.
   * `more` is the default of a later attempt. A first attempt has a retry record only if this is set.
   */
  readonly left?: 'nothing' | 'more';
  /** The batch that first assigned the task. The same attempt continues. */
  readonly batch?: string;
  readonly bundle?: Bundle;
}

/** The implicit assignment of every task in a batch. */
export const FIRST_ATTEMPT: Assignment = { attempt: 1, workersLost: 0, repeat: 'repeatable' };

/**
 * Tasks assigned to a worker together for their first attempt, stored in the znode `batches/<workerId>/<name>`. The
 * worker owns a task while this znode exists and the task has no status or retry record.
 */
export interface BatchRecord {
  readonly taskIds: readonly TaskId[];
  /** The bundle to which all of them belong. */
  readonly bundle?: Bundle;
}

/** The state saved for a task's next attempt, stored in the znode `checkpoints/<bucket>/<taskId>` until it finishes. */
export interface CheckpointRecord {
  /** Absent if the record has only `payload`. */
  readonly state?: unknown;
  /** Replaces a large state, which is then null. */
  readonly stateBlob?: BlobReference;
  /** The attempt that saved it. */
  readonly attempt: number;
  /** Only release 1.3 has written it, when the schema of a plain handler had accepted the payload. */
  readonly payload?: RecordedPayload;
}

/** How to build the output of a payload schema from the submitted payload. It has one of the two fields. */
export interface RecordedPayload {
  readonly json?: string;
  /** The JSON, compressed with raw deflate, in base64. */
  readonly deflated?: string;
}

/** A task's progress, as reported by its handler. */
export interface Progress {
  /** From 0 to 1. */
  readonly fraction: number;
  readonly note?: string;
  /** When it was reported, in milliseconds since the epoch. */
  readonly at: number;
}

/** A step whose function has been running for a while. */
export interface RunningStep {
  readonly name: string;
  /** When this try began, on the coordinators' clock. */
  readonly startedAt: number;
}

/**
 * The progress of a worker's tasks, in the ephemeral znode `progress/<workerId>`. Only a hint: it may lag or be
 * missing.
 */
export interface ProgressRecord {
  readonly tasks: Readonly<Record<string, Progress>>;
  /** By task. */
  readonly steps?: Readonly<Record<string, readonly RunningStep[]>>;
}

/** Maximum size of an inline checkpoint as JSON. */
export const CHECKPOINT_BYTES_MAX = 64 * 1024;

/** Maximum size of a progress note. */
export const PROGRESS_NOTE_BYTES_MAX = 120;

/** Maximum number of tasks per worker that show progress. The most recent reports are kept. */
export const PROGRESS_TASKS_MAX = 500;

/** Returns the implicit assignment of the tasks in a batch. */
export function toBatchAssignment({ bundle }: Pick<BatchRecord, 'bundle'>): Assignment {
  return bundle === undefined ? FIRST_ATTEMPT : { ...FIRST_ATTEMPT, bundle };
}
