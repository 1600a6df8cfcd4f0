/* The result of a release check. It is public API, and the JSON of `reeve check-release`. */
import type { TaskError } from '@reeve/tasks';

/** `finding` fails the check. `unchecked` makes it incomplete. A `note` is worth reading, and changes nothing. */
export type ReleaseSeverity = 'ok' | 'note' | 'finding' | 'unchecked';

/** What the new code would do with a task. */
export type ReleaseGroupKind =
  | 'unchanged'
  | 'not_begun'
  | 'pinned'
  | 'call_skipped'
  | 'throws_later'
  | 'served_elsewhere'
  | 'advancing'
  | 'new_call'
  | 'change_missing'
  | 'ends_early'
  | 'step_skipped'
  | 'signal_dropped'
  | 'would_fail'
  | 'hangs'
  | 'child_changed'
  | 'undo_unreached'
  | 'payload_refused'
  | 'handler_missing'
  | 'handler_not_durable'
  | 'unchecked';

/** The tasks of one handler that have the same result. */
export interface ReleaseGroup {
  readonly kind: ReleaseGroupKind;
  readonly severity: ReleaseSeverity;
  /** Continues the count, as in "312 would run the new step …". */
  readonly message: string;
  readonly count: number;
  /** The ids of up to three of the tasks. */
  readonly examples: readonly string[];
}

/** The results for the tasks of one handler. */
export interface HandlerReport {
  readonly handler: string;
  readonly tasks: number;
  readonly groups: readonly ReleaseGroup[];
}

/** The result of `checkRelease()`. */
export interface ReleaseReport {
  /** `incomplete`: there is no finding, but some tasks could not be checked. */
  readonly outcome: 'passed' | 'findings' | 'incomplete';
  /** The number of tasks in `handlers`. */
  readonly tasks: number;
  /** The number of tasks with a finding. */
  readonly findings: number;
  /** The number of tasks that could not be checked. */
  readonly unchecked: number;
  /** The number of unfinished tasks that the check does not cover, such as plain tasks and those of other queues. */
  readonly ignored: number;
  /** Sorted by name. */
  readonly handlers: readonly HandlerReport[];
}

/** What `checkRelease()` checks. */
export interface ReleaseSelection {
  /** The JavaScript or TypeScript modules of the new release, as for `reeve worker --handlers`. */
  readonly handlers: readonly string[];
  /** Checks only the tasks of these queues. */
  readonly queues?: readonly string[] | undefined;
  /** Checks only the tasks of these handlers. */
  readonly only?: readonly string[] | undefined;
  /** Leaves out the tasks of these handlers. */
  readonly ignore?: readonly string[] | undefined;
  /** How long a handler may take from one recorded call to the next. Default: 10 s. */
  readonly replayTimeoutMs?: number | undefined;
  /** Aborts the check. */
  readonly signal?: AbortSignal | undefined;
  /** Called at the start, and after each of the unfinished tasks. */
  readonly onProgress?: ((progress: { readonly done: number; readonly total: number }) => void) | undefined;
}

/** The outcome of `reeve tasks replay`. */
export interface ReplayReport {
  readonly taskId: string;
  readonly handler: string;
  /** The number of recorded outcomes that the code has asked for. */
  readonly replayed: number;
  /** The steps that have run, each with the error of its last try. */
  readonly ran: readonly { readonly name: string; readonly error?: TaskError | undefined }[];
  /** What a release check would report, if the code departs from the records. */
  readonly difference?: string;
  /** `stopped`: before a call without a recorded outcome. `waiting`: in a sleep, wait or backoff, or at a restart. */
  readonly end: 'succeeded' | 'failed' | 'deferred' | 'stopped' | 'waiting';
  readonly result?: unknown;
  readonly error?: TaskError;
  /** With `stopped`: the call, such as `step "charge"`, or `handler` for a plain one. */
  readonly before?: string;
}
