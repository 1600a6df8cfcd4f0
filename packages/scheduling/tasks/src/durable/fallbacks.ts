/**
 * The steps and children that a `catch` block runs in place of a failed one. They are recorded before they run, because a
 * handler that is cut off cannot report which failures it has caught.
 */
import type { JournalEntry, TaskId } from '../records/task.ts';
import { findRunEnd, isCutOff, isHandlerStep } from './clean-up.ts';
import { INTERRUPTION_ENTRY, ORDER_PREFIX } from './entry-names.ts';
import { isInterrupted } from './release-work.ts';
import { listUndoneSteps } from './undo.ts';

/** The value of a fallback's entry. */
export interface Fallback {
  /** The entry names of its steps and children. */
  readonly calls: readonly string[];
  /** The children that the failed call waited for. */
  readonly taskIds: readonly TaskId[];
}

interface Failure extends Fallback {
  readonly order: number;
}

/** @param failure the number of the failed call's outcome */
export function toFallbackName(failure: number): string {
  return `${ORDER_PREFIX}of the fallback for ${failure}`;
}

/** The numbers of the failures that a manual retry keeps, because the handler has built on them. */
export function listCaughtFailures(entries: readonly JournalEntry[]): readonly number[] {
  return [...(findRunEnd(entries)?.caught ?? []), ...listUnreported(entries).map(({ order }) => order)];
}

/** The children behind those failures, which the retry leaves as they are. */
export function listSettledChildren(entries: readonly JournalEntry[]): readonly TaskId[] {
  const replaced = listUnreported(entries).flatMap(({ taskIds }) => taskIds);
  return [...new Set([...(findRunEnd(entries)?.settledChildren ?? []), ...replaced])];
}

/** The replaced failures of a run that was cancelled or cut off. Any other run has reported what it caught. */
function listUnreported(entries: readonly JournalEntry[]): readonly Failure[] {
  const isStopped = isCutOff(entries) || entries.some(({ name }) => name === INTERRUPTION_ENTRY);
  return isStopped ? listReplacedFailures(entries) : [];
}

/** The failures up to the last one whose fallback may have had an effect. To run them again could take both paths. */
export function listReplacedFailures(entries: readonly JournalEntry[]): readonly Failure[] {
  const byName = new Map(entries.map((entry) => [entry.name, entry]));
  const undone = listUndoneSteps(entries);
  const mayHaveEffect = (name: string) => {
    const entry = byName.get(name);
    const hasRun = entry?.state !== 'failed' || entry.undoable === true || (isInterrupted(entry) && !entry.wasIdle);
    return hasRun && !undone.has(name);
  };
  const failures = entries.flatMap((entry): Failure[] => {
    const { state, order, undoes } = entry;
    if (state !== 'failed' || order === undefined || undoes !== undefined) return [];
    const fallback = byName.get(toFallbackName(order))?.value as Fallback | undefined;
    return fallback !== undefined || isHandlerStep(entry) ? [{ order, calls: [], taskIds: [], ...fallback }] : [];
  });
  const last = Math.max(...failures.flatMap(({ order, calls }) => (calls.some(mayHaveEffect) ? order : [])));
  return failures.filter(({ order }) => order <= last);
}
