import type { JournalEntry, RetryPolicy, WakeConditions } from '@reeve/tasks';

/** The state of a durable task at the start of an attempt. */
export interface LoadedJournal {
  /** In the order in which they were first recorded. */
  readonly entries: readonly JournalEntry[];
  /** The run that began this journal. A manual retry keeps it, and a fresh one changes it. */
  readonly run: number;
  readonly retry: RetryPolicy;
  /** Whether the handler that began the journal had a payload schema, if that is known. */
  readonly hasSchema?: boolean | undefined;
}

/** What a new journal records about its handler. */
export interface JournalAuthor {
  readonly hasSchema: boolean;
}

export type CleanUpStep = Pick<JournalEntry, 'name' | 'state' | 'error'>;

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
   * can clean up. The task finishes as `cancelled` whatever the attempt returns.
   */
  readonly cancellation: AbortSignal;
  /**
   * Reports that the handler has received its cancellation, or the state of one of its clean-up steps. Writes nothing. The
   * task's waits then outlast the cancellation, and its final error names a step that has not succeeded.
   */
  reportCleanUp?(step?: CleanUpStep): Promise<void>;
  /** Creates or replaces the entry with this name, in one fenced write. */
  record(entry: JournalEntry): Promise<void>;
  /**
   * Decides a signal wait, if it can be decided now: consumes the oldest matching signal that was sent before `wakeAt`,
   * or else records the timeout. Returns the recorded entry, or undefined if the task is still waiting. Records nothing then.
   */
  receive(entry: JournalEntry): Promise<JournalEntry | undefined>;
  /** When the oldest pending signal with one of these names was sent. Absent in virtual time, where no task resumes late. */
  findSignalTime?(signals: readonly string[]): Promise<number | undefined>;
  /** Resolves when one of the conditions may hold, or when `signal` is aborted. Writes nothing. */
  wait(conditions: WakeConditions, signal?: AbortSignal): Promise<void>;
  /**
   * Ends the attempt without settling the handler's promise. The handler runs again from the top when one of the
   * conditions holds. No step, `record` or `receive` may be in flight.
   */
  suspend(conditions: WakeConditions): void;
}
