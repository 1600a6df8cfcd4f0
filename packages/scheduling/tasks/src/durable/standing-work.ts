/** Decides whether a finished task can start over without repeating work. */
import type { JournalEntry, TaskStatus } from '../records/task.ts';
import { isHandlerStep } from './clean-up.ts';
import { parseChildEntryName } from './entry-names.ts';
import { listUndoneSteps, toRunKey } from './undo.ts';

/** The errors of a plain handler that has thrown, or was not called. */
const HARMLESS_CODES = new Set<string | undefined>(['handler_failed', 'handler_unknown', 'payload_invalid']);

/** Whether a plain task has had, or may have had, its effect. One that was interrupted or timed out may have. */
export function mayHaveHadEffect({
  status,
  run,
}: {
  readonly status: TaskStatus | undefined;
  readonly run: number;
}): boolean {
  const hasBegun = status?.attempts !== 0 || run > 0;
  return hasBegun && !HARMLESS_CODES.has(status?.error?.code);
}

/** Whether a step has had, or may have had, an effect that is not undone, or a wait has received a signal. Ignores children. */
export function hasStandingWork(entries: readonly JournalEntry[]): boolean {
  const undone = listUndoneSteps(entries);
  return entries.some((entry) => {
    const { name, state, error, signal, undoable, generation, wasIdle, failedTries = [] } = entry;
    if (!isHandlerStep(entry)) return signal !== undefined;
    if (undone.has(name) || parseChildEntryName(name) !== undefined) return false;
    if (undoable === true || failedTries.some((one) => one.error.code === 'timed_out')) return true;
    // An earlier run has undone a pending step with a generation, and this run has not come to it.
    return state === 'pending' ? generation === undefined : error?.code !== 'step_failed' && wasIdle !== true;
  });
}

/** The keys of the children that the last run, or an earlier one, has undone. */
export function listUndoneChildKeys(entries: readonly JournalEntry[]): readonly string[] {
  const undone = listUndoneSteps(entries);
  return entries.flatMap((entry) => {
    const childKey = parseChildEntryName(entry.name);
    if (childKey === undefined) return [];
    const length = (entry.generation ?? 0) + (undone.has(entry.name) ? 1 : 0);
    return Array.from({ length }, (_, generation) => toRunKey(childKey, { ...entry, generation }));
  });
}
