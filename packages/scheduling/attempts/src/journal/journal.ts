import type { Guard, JournalEntry, RetryPolicy, RunningStep, TrialEnd, WaitTerms, WakeConditions } from '@reeve/tasks';
import type { CodeStamp, StepLimits, StepWait } from '@reeve/tasks/journal';

/** The state of a durable task at the start of an attempt. */
export interface LoadedJournal {
  /** In the order in which they were first recorded. */
  readonly entries: readonly JournalEntry[];
  /** The run that began this journal. A manual retry keeps it, and a fresh one or a restart changes it. */
  readonly run: number;
  /** The number of the task's restarts. Default: 0. */
  readonly restarts?: number | undefined;
  readonly retry: RetryPolicy;
  /** Whether the handler that began the journal had a payload schema, if that is known. */
  readonly hasSchema?: boolean | undefined;
  /** The code that began the journal. Empty once other code has loaded it. */
  readonly author?: CodeStamp | undefined;
  /** Whether no other code can have run the task, as when this load has begun the journal. */
  readonly isNew?: boolean | undefined;
}

/** What a new journal records about its handler. */
export interface JournalAuthor extends CodeStamp {
  readonly hasSchema: boolean;
  readonly isHosted?: true;
}

/** What ends a wait within an attempt. */
export interface WaitConditions extends WakeConditions {
  /** The name of a signal wait, which its answer ends. `signals` then stands only for signals without a `wait`. */
  readonly answerTo?: string;
}

export type CleanUpStep = Pick<JournalEntry, 'name' | 'state' | 'error'>;

/** The key or key family that a step has named in `RetryAfter`. */
export interface StepHold {
  readonly key: string;
  readonly delayMs: number;
}

/** How the try of a step affects others with its keys. */
export interface StepReport {
  readonly hold?: StepHold | undefined;
  /** For its circuit breakers. */
  readonly end?: TrialEnd | undefined;
}

export interface StepGrant {
  /** The start of its wait, if that was before a suspension. */
  readonly since?: number | undefined;
  readonly guard?: Guard | undefined;
}

/** The right to try a step once. */
export interface Permit {
  readonly id: number;
  /** Resolves when the try may start. Rejects with a `MisuseError`. */
  readonly granted: Promise<StepGrant | undefined>;
  /** Frees its room, or ends its wait. */
  release(report?: StepReport): void;
}

/** Admits the steps that have keys. All permits end with the attempt. */
export interface Permits {
  request(limits: StepLimits): Permit;
  /**
   * Keeps all waiting permits from being granted, so that a suspension wastes none. Returns the `steps` of its wake
   * conditions, or undefined if one of `waiting` has been granted.
   */
  pause(waiting: readonly Permit[]): Promise<readonly StepWait[] | undefined>;
  resume(): void;
  /** Holds a key of the task. */
  hold(hold: StepHold): void;
}

/**
 * The storage behind a durable handler or workflow, for one attempt. The caller enforces the limits on entries. Calls
 * are retried until they succeed, and never settle once the attempt has finished or no longer owns the task.
 */
export interface Journal {
  /** Call it first, and once. Rejects if the stored journal cannot be read. */
  load(author?: JournalAuthor): Promise<LoadedJournal>;
  /** The coordinators' clock. */
  now(): number;
  /**
   * Aborted when the task is cancelled, and before `load` resolves if it already was. The attempt continues, so that it
   * can clean up. A handler's attempt may still succeed, if the cancellation has interrupted nothing.
   */
  readonly cancellation: AbortSignal;
  /**
   * Reports that the handler has received its cancellation, or the state of one of its clean-up steps. Writes nothing. The
   * task's waits then outlast the cancellation, and its final error names a step that has not succeeded.
   */
  reportCleanUp?(step?: CleanUpStep): Promise<void>;
  /** Shows a try as running if it takes long, until the returned function is called. Records nothing. */
  watchStep?(step: RunningStep): () => void;
  /** Creates or replaces the entry with this name, in one fenced write. */
  record(entry: JournalEntry): Promise<void>;
  /**
   * Decides a signal wait, if it can be decided now: consumes its answer, or the oldest matching signal that was sent before
   * `wakeAt`, or else records the timeout. Returns the recorded entry, or undefined if the task is still waiting. Records
   * nothing then. It is the only way to end an open wait, because `record` would overlook an answer.
   */
  receive(entry: JournalEntry, terms?: WaitTerms): Promise<JournalEntry | undefined>;
  /** When the signal was sent that this wait would receive. */
  findSignalTime(entry: JournalEntry): Promise<number | undefined>;
  /** Resolves when one of the conditions may hold, or when `signal` is aborted. Writes nothing. */
  wait(conditions: WaitConditions, signal?: AbortSignal): Promise<void>;
  /** Absent if no step really runs. */
  readonly permits?: Permits;
  /** Makes the next `suspend` end the run, and begin another with this payload. @throws MisuseError */
  prepareRestart?(payload: unknown): Promise<void>;
  /**
   * Ends the attempt without settling the handler's promise. The handler runs again from the top when one of the
   * conditions holds. No step, `record` or `receive` may be in flight.
   */
  suspend(conditions: WakeConditions): void;
}
