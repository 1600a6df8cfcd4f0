/**
 * The steps that a `catch` block runs in place of a failed one. They are recorded before they run, because a handler that
 * is cut off cannot report which failures it has caught.
 */
import type { JournalEntry } from '../records/task.ts';
import { isCutOff, isHandlerStep } from './clean-up.ts';
import { INTERRUPTION_ENTRY, ORDER_PREFIX } from './entry-names.ts';
import { isInterrupted } from './release-work.ts';
import { listUndoneSteps } from './undo.ts';

/** @param failure the number of the failed step's outcome. The entry's value lists the names of the fallback's steps. */
export function toFallbackName(failure: number): string {
  return `${ORDER_PREFIX}of the fallback for ${failure}`;
}

/**
 * For a run that was cancelled or cut off, returns the numbers of the failed steps up to the last one whose fallback may
 * have had an effect. A retry that ran them again could take both paths.
 */
export function listReplacedFailures(entries: readonly JournalEntry[]): readonly number[] {
  const byName = new Map(entries.map((entry) => [entry.name, entry]));
  if (!byName.has(INTERRUPTION_ENTRY) && !isCutOff(entries)) return [];
  const undone = listUndoneSteps(entries);
  const mayHaveEffect = (name: string) => {
    const entry = byName.get(name);
    if (undone.has(name)) return false;
    return entry?.state !== 'failed' || entry.undoable === true || (isInterrupted(entry) && !entry.wasIdle);
  };
  const isReplaced = (failure: number) =>
    (byName.get(toFallbackName(failure))?.value as readonly string[] | undefined)?.some(mayHaveEffect);
  const failures = entries
    .filter(isHandlerStep)
    .flatMap(({ state, order }) => (state === 'failed' ? (order ?? []) : []));
  const last = Math.max(...failures.filter(isReplaced));
  return failures.filter((order) => order <= last);
}
