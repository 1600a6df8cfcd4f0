import type { JournalEntry } from '@reeve/tasks';
import { UNDOING_ENTRY } from '@reeve/tasks/journal';
import { RESERVED_PREFIX } from '../calls/arguments.ts';
import { isInterrupted } from '../calls/durable-waits.ts';
import type { CheckedJournal } from './checked-task.ts';
import { toRecordedCalls } from './recorded-calls.ts';

/** The replay shows how the handler ends, so it drops the undoing that has followed. A step does not wait for its retry. */
export function cutJournal(journal: CheckedJournal, from: string | undefined): CheckedJournal {
  const dropped = listDropped(journal.entries, from);
  const entries = journal.entries
    .filter((entry) => entry.name !== UNDOING_ENTRY && !dropped.has(entry))
    .map(({ wakeAt, ...entry }) => (entry.kind === 'step' || wakeAt === undefined ? entry : { ...entry, wakeAt }));
  if (dropped.size === 0) return { ...journal, entries };
  return { ...journal, entries, calls: toRecordedCalls(entries, entries), isCancelled: false };
}

/**
 * The step, the calls that follow its outcome, and a later cancellation with its clean-up. As in a manual retry, a call
 * that ran alongside the step keeps its record, whichever of them finished first.
 */
function listDropped(entries: readonly JournalEntry[], from: string | undefined): ReadonlySet<JournalEntry> {
  const at = entries.findIndex(({ name }) => name === from);
  const step = entries[at];
  if (step === undefined) return new Set();
  const { order: stepOrder = Infinity, finishedAt = Infinity } = step;
  const later = entries.filter(({ order = 0 }, index) => index > at || order > stepOrder);
  const first = later.filter(isInterrupted).reduce((min, { order = min }) => Math.min(min, order), stepOrder);
  const follows = ({ name, after, startedAt }: JournalEntry) =>
    after === undefined ? name.startsWith(RESERVED_PREFIX) || startedAt >= finishedAt : after >= first;
  return new Set([step, ...later.filter((entry) => isInterrupted(entry) || follows(entry))]);
}
