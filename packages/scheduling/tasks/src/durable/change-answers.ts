/** The recorded answers of `context.changed()`. */
import type { JournalEntry } from '../records/task.ts';
import { listCleanUp } from './clean-up.ts';
import { ORDER_PREFIX } from './entry-names.ts';

const CHANGE_PREFIX = `${ORDER_PREFIX}of change `;

/** The value of an answer's entry. */
export type ChangeAnswer =
  /** The task takes the new branch, and only code with the call may continue it. It had made `submits` submits before the call. */
  | {
      readonly kind: 'new';
      readonly submits: number;
      /** Marks a call in a `catch` or `finally` block that a replay may skip, because no failed step has led there. */
      readonly isInBlock?: true;
      /** Marks a call that stands in the handler's own text. */
      readonly isLiteral?: true;
    }
  | { readonly kind: 'old' }
  /** The task takes the new branch, which is the only one that is left. */
  | { readonly kind: 'retired' }
  /** A manual retry has started the new branch over. Code without the call may take the task, and leave records after `since`. */
  | { readonly kind: 'reopened'; readonly since: number; readonly isLiteral?: true };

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
  return entries.map((entry, at) => {
    const answer = readChange(entry);
    if (at <= index || answer?.kind !== 'new') return entry;
    const value: ChangeAnswer = { kind: 'reopened', since, ...(answer.isLiteral && { isLiteral: true }) };
    return { ...entry, value };
  });
}

/** Whether the retry that has reopened the answer at `index` keeps a step that may belong to the new branch. */
export function keepsNewBranch(entries: readonly JournalEntry[], index: number, since: number): boolean {
  const cleanUps = new Set<number | undefined>(listCleanUp(entries).cleanUp);
  return entries
    .slice(index + 1)
    .filter(({ kind, name }) => kind === 'step' && !name.startsWith('reeve:'))
    .some(({ state, startedAt, order }) => state === 'succeeded' && startedAt < since && !cleanUps.has(order));
}
