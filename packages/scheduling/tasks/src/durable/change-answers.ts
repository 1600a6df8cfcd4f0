/** The recorded answers of `context.changed()`. */
import type { JournalEntry } from '../records/task.ts';
import { ORDER_PREFIX } from './entry-names.ts';

const CHANGE_PREFIX = `${ORDER_PREFIX}of change `;

/** The value of an answer's entry. */
export type ChangeAnswer =
  /** The task takes the new branch, and only code with the call may continue it. It had made `submits` submits before the call. */
  | {
      readonly kind: 'new';
      readonly submits: number;
      /** The highest number of an outcome that the handler had received. */
      readonly after: number;
      /** How far the handler had got; see `CallHistory.measureProgress`. */
      readonly progress: number;
      /** Marks a call in code that handles a failure or a cancellation, which a manual retry may never enter. */
      readonly isReaction?: true;
      /** Marks a call in a `catch` or `finally` block that a replay may skip, because no failed step has led there. */
      readonly isInBlock?: true;
      /** Set until a manual retry that repeats earlier calls has reached this one again. */
      readonly isRetried?: true;
    }
  | { readonly kind: 'old' }
  /** The task takes the new branch, which is the only one that is left. */
  | { readonly kind: 'retired' }
  /** A manual retry has started the new branch over. Code without the call may take the task, and leave records after `since`. */
  | { readonly kind: 'reopened'; readonly since: number };

export function toChangeEntryName(change: string): string {
  return CHANGE_PREFIX + change;
}

/** Returns undefined if the entry is not an answer. */
export function readChange({ name, value }: JournalEntry): (ChangeAnswer & { readonly change: string }) | undefined {
  if (!name.startsWith(CHANGE_PREFIX)) return undefined;
  return { ...(value as ChangeAnswer), change: name.slice(CHANGE_PREFIX.length) };
}

/**
 * Frees the task from the answers that chose the new branch after the entry at `index`, because a manual retry starts over there.
 * An entry that does not change keeps its identity.
 */
export function reopenChanges(entries: readonly JournalEntry[], index: number): readonly JournalEntry[] {
  const since = entries.reduce((last, { startedAt, finishedAt = startedAt }) => Math.max(last, finishedAt), 0) + 1;
  const value: ChangeAnswer = { kind: 'reopened', since };
  return entries.map((entry, at) => (at > index && readChange(entry)?.kind === 'new' ? { ...entry, value } : entry));
}

/**
 * Marks the answers that a retry does not reach by replay alone, because it repeats a call before them or may not fail again.
 * The task stays bound to them. An entry that does not change keeps its identity.
 *
 * @param repeated the entries of the outcomes that the retry has discarded
 */
export function retryChanges(
  entries: readonly JournalEntry[],
  repeated: readonly JournalEntry[],
): readonly JournalEntry[] {
  const first = repeated.reduce((lowest, { order = lowest }) => Math.min(lowest, order), Number.POSITIVE_INFINITY);
  return entries.map((entry) => {
    const answer = readChange(entry);
    if (answer?.kind !== 'new' || answer.isRetried || (answer.after < first && !answer.isReaction)) return entry;
    const { change: _, ...value } = answer;
    return { ...entry, value: { ...value, isRetried: true } satisfies ChangeAnswer };
  });
}
