import type { JournalEntry } from '../records/task.ts';
import { findRunEnd, isHandlerStep } from './clean-up.ts';
import { isFailedCall, isSignalTimeout, listCaughtFailures } from './continuations.ts';
import { isStepEntry, toStepLabel } from './entry-names.ts';
import { toResumedJournal } from './resumed-journal.ts';

const NAMED_MAX = 5;

/**
 * Tells what a retry does with the caught failures that may have ended the task. They may have if the handler has thrown an
 * error of its own, if an interruption may have hidden them, or if an earlier retry has not helped.
 */
export function describeCaughtFailures(
  entries: readonly JournalEntry[],
  { wasRetried, canRepeat }: { readonly wasRetried: boolean; readonly canRepeat: boolean },
): string | undefined {
  const end = findRunEnd(entries);
  if (end === undefined) return undefined;
  const caught = new Set<number | undefined>(listCaughtFailures(entries));
  const doubtful = new Set<number | undefined>(end.doubtful);
  const failures = entries.filter(({ state, order }) => state === 'failed' && caught.has(order));
  const kept = toList(failures.filter(({ order }) => !doubtful.has(order)));
  const postponed = toList(failures.filter(({ order }) => doubtful.has(order)));
  if (end.thrownAt === undefined && postponed === '' && !wasRetried) return undefined;
  const timeout = entries
    .filter((entry) => isSignalTimeout(entry) && caught.has(entry.order) && !doubtful.has(entry.order))
    .sort(({ order: a = 0 }, { order: b = 0 }) => a - b)
    .at(-1);
  const wait = timeout && JSON.stringify(timeout.name);
  const sentences = [
    wait &&
      `This retry keeps the timeout of wait ${wait}, because the handler has continued after it. If no fallback has replaced that signal, wait again with --from ${wait}.`,
    kept && `This retry keeps the failure of ${kept}, because the handler has continued after it.`,
    kept && canRepeat && 'If no fallback has done that work, retry the task with --repeat-caught.',
    postponed &&
      (end.thrownAt === undefined
        ? `This retry keeps the failure of ${postponed} at first, and repeats that work if the handler throws the failure.`
        : `If the handler throws the same error again, this retry repeats the failed ${postponed}.`),
  ];
  return sentences.filter(Boolean).join(' ') || undefined;
}

export function describeKeptTimeouts(entries: readonly JournalEntry[]): string | undefined {
  const [first, ...others] = findRunEnd(entries)?.caughtSleeps ?? [];
  if (first === undefined) return undefined;
  return `This retry keeps the timeout of sleep ${JSON.stringify(first)}${others.length > 0 ? ' and more' : ''}, because the handler has continued after it. A step or child that lost to it stays failed if the handler has an alternative for it. Otherwise, or if it was undone, it runs again: check that no fallback has done its work.`;
}

/** For a retry with `repeatCaught`: names the later outcomes that it keeps, beginning with those most likely to matter. */
export function describeRepeatedFailures(entries: readonly JournalEntry[]): string | undefined {
  const failures = entries.filter((entry) => isFailedCall(entry) && entry.order !== undefined);
  if (failures.length === 0) return undefined;
  const orders = new Set(failures.map(({ order = 0 }) => order));
  const first = Math.min(...orders);
  const later = toResumedJournal(entries)
    .filter((entry) => isStepEntry(entry) && entry.state === 'succeeded' && (entry.order ?? 0) > first)
    .sort(({ order: a = 0 }, { order: b = 0 }) => a - b);
  const waits = later.filter(({ kind }) => kind !== 'step');
  const reactions = later.filter(({ order = 0 }) => orders.has(order - 1));
  const names = [...new Set([...reactions.slice(0, 1), ...later.slice(-1), ...waits, ...reactions, ...later])].map(
    ({ kind, name }) => `${kind} ${JSON.stringify(toStepLabel(name))}`,
  );
  const examples = names.length === 0 ? '' : `, such as ${names.slice(0, NAMED_MAX).join(', ')}`;
  return `This retry repeats the failure of ${toList(failures)}, but keeps the later steps, children, timers and signals${examples}. Check that none of them has replaced that work, has released what it needs, or should cover it too.`;
}

function toList(failures: readonly JournalEntry[]): string {
  const children = failures.filter((entry) => !isHandlerStep(entry)).length > 1 ? 'several children' : 'a child';
  const toName = (entry: JournalEntry) => (isHandlerStep(entry) ? `step ${JSON.stringify(entry.name)}` : children);
  const names = [...new Set(failures.map(toName))];
  return names.slice(0, NAMED_MAX).join(', ') + (names.length > NAMED_MAX ? ' and more' : '');
}
