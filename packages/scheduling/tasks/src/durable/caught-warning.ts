import type { JournalEntry } from '../records/task.ts';
import { findRunEnd, isHandlerStep } from './clean-up.ts';
import { listCaughtFailures } from './continuations.ts';

const NAMED_MAX = 5;

/**
 * Tells what a retry does with the caught failures that may have ended the task. They may have if the handler has thrown an
 * error of its own, or if an earlier retry has not helped.
 */
export function describeCaughtFailures(
  entries: readonly JournalEntry[],
  { wasRetried }: { readonly wasRetried: boolean },
): string | undefined {
  const end = findRunEnd(entries);
  if (end === undefined || (end.thrownAt === undefined && !wasRetried)) return undefined;
  const caught = new Set<number | undefined>(listCaughtFailures(entries));
  const doubtful = new Set<number | undefined>(end.doubtful);
  const failures = entries.filter(({ state, order }) => state === 'failed' && caught.has(order));
  const kept = toList(failures.filter(({ order }) => !doubtful.has(order)));
  const postponed = toList(failures.filter(({ order }) => doubtful.has(order)));
  const sentences = [
    kept &&
      `This retry keeps the failure of ${kept}, because the handler has continued after it. If the task cannot succeed that way, and no fallback has done that work, retry it with --repeat-caught.`,
    postponed && `If the handler throws the same error again, this retry repeats the failed ${postponed}.`,
  ];
  return sentences.filter(Boolean).join(' ') || undefined;
}

function toList(failures: readonly JournalEntry[]): string {
  const toName = (entry: JournalEntry) => (isHandlerStep(entry) ? `step ${JSON.stringify(entry.name)}` : 'a child');
  const names = [...new Set(failures.map(toName))];
  return names.slice(0, NAMED_MAX).join(', ') + (names.length > NAMED_MAX ? ' and more' : '');
}
