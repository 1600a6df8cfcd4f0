import { type AttemptResult, toFailure, toSuspension } from '@reeve/attempts/attempt/attempt-result';
import {
  beginUndo,
  concernsUndo,
  continueUndo,
  type FinalFailure,
  findFinalFailure,
  withFailedUndos,
} from '@reeve/run-log';
import type { JournalEntry } from '@reeve/tasks';
import { isStepEntry } from '@reeve/tasks/journal';

interface AttemptEnd extends Pick<FinalFailure, 'isCancelled' | 'incompleteStep'> {
  /** Whether the result would end the task, by its retry policy. */
  readonly isFinal: boolean;
  readonly now: number;
}

/** The result to write for an attempt, once `entry` is recorded. */
export interface TrackedResult {
  readonly result: AttemptResult;
  readonly entry?: JournalEntry;
}

/**
 * Watches a journal from outside the handler's process, and keeps its task from finishing while steps are left to undo. That
 * covers the failures that the handler does not live to see, such as a timeout or a crash.
 */
export class UndoTracker {
  readonly #entries = new Map<string, JournalEntry>();

  /** Present once the task has begun to undo its steps. */
  get finalFailure(): FinalFailure | undefined {
    return findFinalFailure([...this.#entries.values()]);
  }

  get isEmpty(): boolean {
    return this.#entries.size === 0;
  }

  /** Call it for each entry that is loaded or written. */
  observe(entry: JournalEntry): void {
    if (!concernsUndo(entry)) return void this.#entries.delete(entry.name);
    const { value: _, ...withoutResult } = entry;
    this.#entries.set(entry.name, isStepEntry(entry) ? withoutResult : entry);
  }

  decide(result: AttemptResult, { isFinal, now, ...facts }: AttemptEnd): TrackedResult {
    const entries = [...this.#entries.values()];
    const failure = result.kind === 'failed' ? result : undefined;
    const isUndoing = this.finalFailure !== undefined;
    if (isUndoing ? !isFinal && failure?.retry !== 'policy' : !isFinal) return { result };
    const final = failure && { ...failure, error: withFailedUndos(failure.error, entries) };
    const decision = isUndoing
      ? continueUndo(entries, { error: failure?.error, now })
      : final && beginUndo(entries, { failure: { ...pickFailure(final), ...facts }, now });
    if (decision === undefined) return { result: final ?? result };
    const started = result.startedAt !== undefined && { startedAt: result.startedAt };
    if (decision.kind === 'resume')
      return { result: { ...toSuspension({ until: decision.until }), ...started }, entry: decision.entry };
    const { error } = decision.failure;
    return { result: { ...toFailure(error, 'never'), ...pickFailure(decision.failure), ...started } };
  }
}

type Failed = Omit<FinalFailure, 'isCancelled'>;

function pickFailure({ error, tryAfterMs, holdKey }: Failed): Failed {
  return { error, tryAfterMs, holdKey };
}
