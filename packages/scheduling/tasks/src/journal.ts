import type { TaskError, TaskId } from './task.ts';

/** Maximum number of entries in a task's journal. */
export const JOURNAL_ENTRIES_MAX = 1_000;

/** Maximum size of one journal entry as JSON. */
export const JOURNAL_ENTRY_BYTES_MAX = 256 * 1024;

/** Maximum size of all entries of a task as JSON. */
export const JOURNAL_BYTES_MAX = 4 * 1024 * 1024;

/** Maximum number of signals that a task has been sent and has not consumed. */
export const SIGNALS_PENDING_MAX = 100;

/** Maximum size of a signal's payload as JSON. */
export const SIGNAL_BYTES_MAX = 64 * 1024;

/** Maximum duration of a sleep or a signal timeout: one year. */
export const WAIT_MS_MAX = 366 * 86_400_000;

/** Maximum number of task ids in each list of a suspension. */
export const AWAITED_TASKS_MAX = 1_000;

export const SIGNAL_NAME_RULE = '1 to 128 letters, digits, ".", "_", ":" or "-", starting with a letter or digit';

/** Whether a value is a valid signal name; see `SIGNAL_NAME_RULE`. */
export function isSignalName(value: unknown): value is string {
  return typeof value === 'string' && /^[A-Za-z0-9][\w.:-]{0,127}$/.test(value);
}

/** A signal as a wait receives it. */
export interface ReceivedSignal {
  readonly name: string;
  readonly payload?: unknown;
  /** Who sent it, if given. */
  readonly by?: string;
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
   * may stay `pending` after `wakeAt`. An entry in another state never changes, but a manual retry deletes `failed` ones.
   */
  readonly state: 'pending' | 'succeeded' | 'failed';
  /** The result of a step. */
  readonly value?: unknown;
  /** The final error if it has failed, or the error of a pending step's last try. */
  readonly error?: TaskError;
  /** When a sleep ends, a signal wait times out, or a step is tried again. */
  readonly wakeAt?: number;
  /** Number of failed tries of a step. */
  readonly failures?: number;
  /** The signal names that a wait accepts. */
  readonly signals?: readonly string[];
  /** The signal that decided a wait. A wait that has succeeded without one has timed out. */
  readonly signal?: ReceivedSignal;
  readonly startedAt: number;
  readonly finishedAt?: number;
}

/** What a suspended task waits for. It resumes when any one condition holds, or when it is cancelled. */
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
