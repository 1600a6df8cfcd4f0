/** Decides whether a finished task can start over without repeating work. */
import type { JournalEntry, TaskStatus } from '../records/task.ts';
import { isHandlerStep } from './clean-up.ts';
import { parseChildEntryName } from './entry-names.ts';
import { listUndoneSteps, toRunKey } from './undo.ts';

/** The errors of a plain handler that has thrown, or was not called. */
const HARMLESS_CODES = new Set<string | undefined>([
  'handler_failed',
  'handler_unknown',
  'payload_invalid',
  'deferred_too_often',
]);

/** What is stored about the attempts of a task, in all its runs. */
export interface TaskRuns {
  readonly status?: TaskStatus | undefined;
  readonly run: number;
  /** Whether its last manual retry has recorded that no earlier run had an effect. */
  readonly wasHarmless?: boolean | undefined;
}

/**
 * Whether a plain task has had, or may have had, its effect. Returns false only if the records show that each attempt
 * of each run has thrown. An attempt that the bounded history has dropped may have been interrupted.
 */
export function mayHaveHadEffect({ status, run, wasHarmless = false }: TaskRuns): boolean {
  if (status === undefined || status.outcome === 'succeeded' || (run > 0 && !wasHarmless)) return true;
  const { attempts, deferrals = 0, resumptions = 0, history = [], error } = status;
  const ends = [...history, { attempt: attempts, ...error }];
  const thrown = new Set(ends.flatMap((end) => (hasThrown(end) ? end.attempt : [])));
  return thrown.size + deferrals + resumptions < attempts;
}

/**
 * Whether an attempt ended with its own error. For a command that means an exit code; one killed by a signal was
 * interrupted.
 */
function hasThrown({ code, exitCode }: { readonly code?: string; readonly exitCode?: number }): boolean {
  return HARMLESS_CODES.has(code) || (code === 'command_failed' && exitCode !== undefined);
}

/** Whether a step has had, or may have had, an effect that is not undone, or a wait has received a signal. Ignores children. */
export function hasStandingWork(entries: readonly JournalEntry[]): boolean {
  const undone = listUndoneSteps(entries);
  return entries.some((entry) => {
    const { name, state, error, signal, undoable, generation, wasIdle, failedTries = [] } = entry;
    if (!isHandlerStep(entry)) return signal !== undefined;
    if (undone.has(name) || parseChildEntryName(name) !== undefined) return false;
    if (undoable === true || failedTries.some((one) => one.error.code === 'timed_out' && !one.undone)) return true;
    // A pending step may have been cut off, unless it has a generation: then an earlier run undid it, and this run has
    // not reached it.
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
