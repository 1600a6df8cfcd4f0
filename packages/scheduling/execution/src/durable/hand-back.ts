import { type Backoff, backoffMs } from '@reeve/base';
import { quoteValue } from '@reeve/sdk/in-handler';
import { parseUnreadable, type WakeConditions } from '@reeve/tasks';
import { ORDER_PREFIX } from '@reeve/tasks/journal';
import type { Journal } from './journal.ts';
import type { JournalEntries } from './journal-entries.ts';

/** Its value is the number of hand-backs in a row. */
const NAME = `${ORDER_PREFIX}of the hand-backs`;
const BACKOFF: Backoff = { baseMs: 1_000, factor: 2, ceilingMs: 300_000, jitter: 0.2 };
/** After this long, a hand-back belongs to another deployment. */
const SERIES_MS = 2 * BACKOFF.ceilingMs;

interface HandBack {
  readonly journal: Journal;
  readonly entries: JournalEntries;
  /** Writes to the task's log. */
  readonly warn: (message: string) => void;
}

/** Returns the suspension with which a worker leaves a task to others, because its code lacks the task's branch of a change. */
export async function handBack(missingChange: string, { journal, entries, warn }: HandBack): Promise<WakeConditions> {
  const [last, now] = [entries.find(NAME), journal.now()];
  const count = last !== undefined && now - last.startedAt < SERIES_MS ? Number(last.value) + 1 : 1;
  // The worker itself logs why it cannot read a value.
  if (count === 1 && parseUnreadable(missingChange) === undefined)
    warn(
      `The code of this worker lacks the branch that the task has taken at changed(${quoteValue(missingChange)}), or adds a step, wait or child in front of that call. The task waits for other code.`,
    );
  await entries.record({ name: NAME, kind: 'step', state: 'succeeded', value: count, startedAt: now });
  // Otherwise the cancellation would end the backoff at once.
  if (journal.cancellation.aborted) await journal.reportCleanUp?.();
  return { until: now + Math.ceil(backoffMs(BACKOFF, count, Math.random)), missingChange };
}
