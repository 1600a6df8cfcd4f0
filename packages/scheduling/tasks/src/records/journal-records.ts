/* The journal and the signals of a durable task. */

import type { BlobReference } from './blob-reference.ts';
import type { Guard, Spares } from './guard.ts';
import type { TaskId } from './task-id.ts';
import type { ErrorDetail, TaskError } from './task-status.ts';

/** A signal as a wait receives it. */
export interface ReceivedSignal {
  readonly name: string;
  readonly payload?: unknown;
  /** Replaces a large payload in a stored signal. */
  readonly payloadBlob?: BlobReference;
  /** Who sent it, if given. */
  readonly by?: string;
}

/** Identifies the code that has written a record. */
export interface CodeStamp {
  /** The release of the worker, if it has a name. */
  readonly release?: string;
}

/** One call of a step's function. Times are milliseconds since the epoch on the coordinators' clock. */
export interface StepTry {
  readonly startedAt: number;
  /** How long it had waited for the step's limits when it started. Absent below 100 ms. */
  readonly waitedMs?: number;
  /** The end of its output. A leading `…` marks a cut. */
  readonly log?: string;
}

/** A try of a step that threw or timed out. */
export interface FailedTry extends StepTry {
  /** The `attempt` that the step's function received, from 1. */
  readonly attempt: number;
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
export interface JournalEntry extends CodeStamp {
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
   * while it is pending, and in some stored journals.
   */
  readonly order?: number;
  /**
   * The number of the last outcome that the handler had received when it made the call. Absent in a workflow, and after a
   * manual retry until the handler makes the call again.
   */
  readonly after?: number;
  /** Marks an outcome that a manual retry has retained by name, and that the handler has not received since. */
  readonly kept?: true;
  /** Marks a step that a manual retry may discard and run again. */
  readonly repeatable?: true;
  /** When a sleep ends, a signal wait times out, or a step is tried again. */
  readonly wakeAt?: number;
  /** Number of failed tries of a step. */
  readonly failures?: number;
  /** Set if a try of a step has failed under a circuit breaker. */
  readonly spares?: Spares;
  /** The failed tries of a step, oldest first. Of many or large ones, those in the middle are shortened or left out. */
  readonly failedTries?: readonly FailedTry[];
  /** The try that succeeded, if it wrote output, waited for its limits or followed a failed one. */
  readonly lastTry?: StepTry;
  /** Marks a step that has an `undo`, and has had or may have had its effect. */
  readonly undoable?: true;
  /** Marks a step that a cancellation or limit has interrupted before its first try or between two, so that none was cut off. */
  readonly wasIdle?: true;
  /** In a step that a manual retry has reopened: the last remaining outcome that its earlier tries have followed. */
  readonly triedAfter?: number;
  /** The step that this one undoes. */
  readonly undoes?: string;
  /** How often a manual retry has given the step a new idempotency key. 0 if it has repeated the step with its first key. */
  readonly generation?: number;
  /** Marks a wait or a step that other code began than the one that `release` names. */
  readonly takenOver?: true;
  /** The release that began it, if other code has taken it over or a cancellation has interrupted it. */
  readonly beganOn?: string;
  /** The signal names that a wait accepts. */
  readonly signals?: readonly string[];
  /** Marks a signal wait that its handler does not listen to, for example because it has lost a race. Its timeout keeps the mark. */
  readonly closed?: true;
  /** The same for the signal waits of one `context.race()`. Once one of them has a signal, the others refuse theirs. */
  readonly race?: string;
  /** The signal that decided a wait. A wait that has succeeded without one has timed out. */
  readonly signal?: ReceivedSignal;
  /** Marks a wait whose signal was an answer, sent to this wait. */
  readonly answered?: true;
  readonly startedAt: number;
  readonly finishedAt?: number;
}

/** The limits that one try of a step has to pass. */
export interface StepLimits {
  /** The name of the step. */
  readonly step: string;
  readonly keys: readonly string[];
  /** What it takes from the rate limit of each key. */
  readonly cost: Readonly<Record<string, number>>;
}

/** A step that waits for its limits. */
export interface StepWait extends StepLimits {
  /** Its place in the start order: when it began to wait, on the coordinators' clock. */
  readonly since: number;
}

/** A request of a running attempt to try a step, stored in the ephemeral znode `permits/<bucket>/<taskId>~<id>`. */
export interface PermitRecord extends StepWait {
  readonly workerId: string;
  /** Only the primary writes `granted`, and only over `waiting`. `paused`: the attempt is about to be suspended. */
  readonly state: 'waiting' | 'paused' | 'granted';
  /** Set if the grant took tokens from a rate limit. A worker that gets it later than this asks again. */
  readonly startWithinMs?: number;
  /** Set with the grant if a circuit breaker applies. */
  readonly guard?: Guard;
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
  /** The limits of one of these steps have room for it. */
  readonly steps?: readonly StepWait[];
  /** The task waits only for `until`, because the code of its last worker lacked its branch of this `changed()` call. */
  readonly missingChange?: string;
  /** The worker lacks this encryption key. It hands the task back, and stores no conditions. */
  readonly missingKeyId?: string;
  /** Set if a step has failed, and waits for its retry. */
  readonly retriesStep?: true;
}

/** The owner of a journal, stored in the znode `steps/<bucket>/<taskId>`. It has a stamp until other code loads the journal. */
export interface JournalRecord extends CodeStamp {
  /** The task's `submittedAt`, which tells it apart from a deleted task with the same id. */
  readonly submittedAt: number;
  /** The run that began the journal, plus the restarts until then. The ids of children derive from it. */
  readonly firstRun: number;
  /** The run that last loaded the journal. */
  readonly run: number;
  /** Whether the handler that began it had a payload schema. Absent for a workflow, and in some stored journals. */
  readonly hasSchema?: boolean;
  /** Set if a console has begun it for an HTTP worker. */
  readonly isHosted?: true;
}

/** A signal that has not been consumed, stored in the znode `signals/<bucket>/<taskId>/<name>~<hash of id>`. */
export interface SignalRecord extends ReceivedSignal {
  /** The `submittedAt` of the task that it was sent to. */
  readonly submittedAt: number;
  /** For an answer, whose znode is `~answer~<hash of the entry's name>~<name>`: the wait and the run that it was sent to. */
  readonly wait?: string;
  readonly run?: number;
  /** The run of a workflow in which it was sent. Absent for an answer. Default: 0. */
  readonly sentIn?: number;
}
