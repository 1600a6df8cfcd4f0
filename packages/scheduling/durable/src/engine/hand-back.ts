import type { Journal } from '@reeve/attempts/journal/journal';
import { type Backoff, backoffMs } from '@reeve/base';
import { describeMissingChange, parseUnreadable, type WakeConditions } from '@reeve/tasks';
import { ORDER_PREFIX } from '@reeve/tasks/journal';
import type { JournalEntries } from '../journal/journal-entries.ts';

/** The journal entry that counts consecutive hand-backs, for the backoff. */
const NAME = `${ORDER_PREFIX}of the hand-backs`;
const BACKOFF: Backoff = { baseMs: 1_000, factor: 2, ceilingMs: 300_000, jitter: 0.2 };
/** A hand-back after this long a gap is taken to belong to another deployment, and restarts the backoff. */
const SERIES_MS = 2 * BACKOFF.ceilingMs;

interface HandBack {
  readonly journal: Journal;
  readonly entries: JournalEntries;
  /** Writes to the task's log. */
  readonly warn: (message: string) => void;
}

/**
 * Suspends a task so that a worker with other code can take it, because this code lacks a recorded call, or the branch
 * that the task took at `changed()`. Returns the wake conditions.
 */
export async function handBack(missingChange: string, { journal, entries, warn }: HandBack): Promise<WakeConditions> {
  const [last, now] = [entries.find(NAME), journal.now()];
  const count = last !== undefined && now - last.startedAt < SERIES_MS ? Number(last.value) + 1 : 1;
  // The worker itself logs why it cannot read a value.
  if (count === 1 && parseUnreadable(missingChange) === undefined)
    warn(`The task waits for other code: ${describeMissingChange(missingChange).message}.`);
  await entries.note({ name: NAME, state: 'succeeded', value: count });
  // Mark a cancelled task as cleaning up. Otherwise its cancellation would wake it at once, and skip the backoff.
  if (journal.cancellation.aborted) await journal.reportCleanUp?.();
  return { until: now + Math.ceil(backoffMs(BACKOFF, count, Math.random)), missingChange };
}
