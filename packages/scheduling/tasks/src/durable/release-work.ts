/** Which entries of a journal are the work of a release. */
import type { JournalEntry } from '../records/task.ts';
import { readChange } from './change-answers.ts';
import { findEarlierRuns } from './clean-up.ts';
import { INTERRUPTION_ENTRY, isRetryStep } from './entry-names.ts';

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

/**
 * The steps, the waits, and the answers of `changed()` that bind the task to a new branch. The clean-up of a cancellation is
 * left out, and so is one that a retry has inherited: all of that retry's work lies behind it.
 *
 * @param entries in the order in which they were first recorded
 */
export function listReleaseWork(entries: readonly JournalEntry[]): readonly JournalEntry[] {
  const interruption = entries.findIndex(({ name }) => name === INTERRUPTION_ENTRY);
  const inherited = new Set<number | undefined>(findEarlierRuns(entries)?.cleanUp);
  return (interruption === -1 ? entries : entries.slice(0, interruption)).filter(
    (entry) => (isRetryStep(entry) && !inherited.has(entry.order)) || readChange(entry)?.kind === 'new',
  );
}
