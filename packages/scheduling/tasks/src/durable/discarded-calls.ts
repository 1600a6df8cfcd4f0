/** The steps and waits whose entries a manual retry has deleted. They still show `changed()` how far the task has got. */
import type { JournalEntry } from '../records/task.ts';
import { isCutOff, listCleanUp } from './clean-up.ts';
import { isRetryStep, ORDER_PREFIX } from './entry-names.ts';

/** Its value is a list of `DiscardedCall`, oldest first. */
export const DISCARDED_CALLS_ENTRY = `${ORDER_PREFIX}of discarded calls`;

/** Keeps the entry below the size limit. The latest calls are the furthest. */
const CALLS_MAX = 100;

/** Stands for a step that may have been running, without an entry, when a run was cut off. No step can have this name. */
const UNRECORDED_STEP = '';

export interface DiscardedCall extends Pick<JournalEntry, 'name' | 'startedAt'> {
  readonly isCleanUp?: true;
}

export function listDiscardedCalls(entries: readonly JournalEntry[]): readonly DiscardedCall[] {
  const calls = entries.find(({ name }) => name === DISCARDED_CALLS_ENTRY)?.value;
  return (calls as readonly DiscardedCall[] | undefined) ?? [];
}

/** Adds the calls that `resumed` lacks to the list, and returns its entry unless it is empty. */
export function describeDiscardedCalls(
  entries: readonly JournalEntry[],
  resumed: readonly JournalEntry[],
): readonly JournalEntry[] {
  const cleanUps = new Set<number | undefined>(listCleanUp(entries).cleanUp);
  const kept = new Set(resumed.map(({ name }) => name));
  const calls = new Map(listDiscardedCalls(entries).map((call) => [call.name, call]));
  for (const { name, startedAt, order } of entries.filter((entry) => isRetryStep(entry) && !kept.has(entry.name))) {
    if (!cleanUps.has(order)) calls.set(name, { name, startedAt });
    else if (!calls.has(name)) calls.set(name, { name, startedAt, isCleanUp: true });
  }
  if (losesPosition(entries, resumed)) {
    const startedAt = entries.reduce((last, entry) => Math.max(last, entry.startedAt), 0);
    calls.set(UNRECORDED_STEP, { name: UNRECORDED_STEP, startedAt });
  }
  const value = [...calls.values()].sort((a, b) => a.startedAt - b.startedAt).slice(-CALLS_MAX);
  const last = value.at(-1);
  if (last === undefined) return [];
  return [{ name: DISCARDED_CALLS_ENTRY, kind: 'step', state: 'succeeded', value, startedAt: last.startedAt }];
}

/**
 * Whether the run was cut off, and the retry repeats a call. A mere replay would stop where the run did, but a
 * new outcome looks like progress beyond that point.
 */
function losesPosition(entries: readonly JournalEntry[], resumed: readonly JournalEntry[]): boolean {
  const kept = new Set(resumed);
  return isCutOff(entries) && entries.some((entry) => entry.order !== undefined && !kept.has(entry));
}
