/** The steps and waits whose entries a manual retry has deleted. They still show `changed()` how far the task has got. */
import type { JournalEntry } from '../records/task.ts';
import { listCleanUp } from './clean-up.ts';
import { isRetryStep, ORDER_PREFIX } from './entry-names.ts';

/** Its value is a list of `DiscardedCall`, oldest first. */
export const DISCARDED_CALLS_ENTRY = `${ORDER_PREFIX}of discarded calls`;

/** Keeps the entry below the size limit. The latest calls are the furthest. */
const CALLS_MAX = 100;

export type DiscardedCall = Pick<JournalEntry, 'name' | 'startedAt'>;

export function listDiscardedCalls(entries: readonly JournalEntry[]): readonly DiscardedCall[] {
  const calls = entries.find(({ name }) => name === DISCARDED_CALLS_ENTRY)?.value;
  return (calls as readonly DiscardedCall[] | undefined) ?? [];
}

/** Adds the calls that `resumed` lacks to the list, and returns its entry unless it is empty. A clean-up is no progress. */
export function describeDiscardedCalls(
  entries: readonly JournalEntry[],
  resumed: readonly JournalEntry[],
): readonly JournalEntry[] {
  const cleanUps = new Set<number | undefined>(listCleanUp(entries).cleanUp);
  const kept = new Set(resumed.map(({ name }) => name));
  const added = entries.filter((entry) => isRetryStep(entry) && !kept.has(entry.name) && !cleanUps.has(entry.order));
  const calls = new Map<string, DiscardedCall>(
    [...listDiscardedCalls(entries), ...added].map(({ name, startedAt }) => [name, { name, startedAt }]),
  );
  const value = [...calls.values()].sort((a, b) => a.startedAt - b.startedAt).slice(-CALLS_MAX);
  const last = value.at(-1);
  if (last === undefined) return [];
  return [{ name: DISCARDED_CALLS_ENTRY, kind: 'step', state: 'succeeded', value, startedAt: last.startedAt }];
}
