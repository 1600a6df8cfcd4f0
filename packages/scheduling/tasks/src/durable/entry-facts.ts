/** What the entries of a journal say about their calls, and how errors name them. */
import type { JournalEntry, TaskStatus } from '../records/task.ts';
import { parseChildEntryName } from './entry-names.ts';

/** Whether a cancellation or a limit has ended the step or wait. */
export function isInterrupted({ state, error }: JournalEntry): boolean {
  return state === 'failed' && error?.code === 'aborted';
}

/** The release that began a step or wait, and the one that ran the step last. To end a wait or to interrupt a call is no work. */
export function listEntryReleases(entry: JournalEntry): readonly string[] {
  const { kind, release, beganOn, takenOver } = entry;
  const onlyEnded = isInterrupted(entry) || (kind !== 'step' && takenOver === true);
  return [...new Set([beganOn, onlyEnded ? undefined : release])].filter((name) => name !== undefined);
}

export function listUndoneSteps(entries: readonly JournalEntry[]): ReadonlySet<string> {
  return new Set(entries.flatMap(({ state, undoes }) => (state === 'succeeded' ? (undoes ?? []) : [])));
}

/** Returns the status of a child as its parent has to see it, if the child's records show an open undo. */
export function withOpenUndo(status: TaskStatus): TaskStatus {
  const { outcome, error = { code: outcome, message: outcome } } = status;
  if ('undoFailed' in error) return status;
  return {
    ...status,
    error: { ...error, message: `${toClause(error.message)}; an undo in it has failed or not run`, undoFailed: true },
  };
}

/** Names a step, or the child that an entry stands for, in a message. */
export function describeStep(name: string): string {
  const childKey = parseChildEntryName(name);
  return childKey === undefined ? `step ${JSON.stringify(name)}` : `child ${JSON.stringify(childKey)}`;
}

/** Drops the full stop of a message that another clause follows. */
export function toClause(message: string): string {
  return message.replace(/(?<!\.)\.$/, '');
}
