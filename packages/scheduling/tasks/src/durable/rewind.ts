/** What a manual retry `from` a step does to a journal. */
import type { JournalEntry } from '../records/task.ts';
import { readChange, reopenChanges } from './change-answers.ts';
import { findRunEnd } from './clean-up.ts';
import { DISCARDED_CALLS_ENTRY } from './discarded-calls.ts';
import {
  EARLIER_RUNS_ENTRY,
  isRetryStep,
  isStepEntry,
  ORDER_PREFIX,
  PAYLOAD_ENTRY,
  parseUndoName,
  REWIND_ENTRY,
  RUN_END_ENTRY,
  toStepLabel,
  toUndoName,
  UNDOING_ENTRY,
} from './entry-names.ts';
import { listEntryReleases, listReleaseWork } from './release-work.ts';
import { LEFTOVERS_ENTRY, listLeftoverSteps, toLeftoverEntries } from './undo.ts';

/** By the hash of a step's name, the latest run that has started it over. That run is part of its idempotency key. */
export type RewoundSteps = Readonly<Record<string, number>>;

/** Where a retry begins: at a step or wait, or at the first work of a release. */
export type RetryStart = { readonly step: string } | { readonly release: string };

interface Rewind {
  readonly step: string;
  readonly run: number;
  readonly toHash: (name: string) => string;
}

/** Keeps the entry below the size limit. */
const REWOUND_STEPS_MAX = 10_000;
const ORDER_LOG = new RegExp(`^${ORDER_PREFIX}\\d+$`);
/** These describe the whole task, whenever they were recorded. */
const UNPLACED: ReadonlySet<string> = new Set([
  PAYLOAD_ENTRY,
  RUN_END_ENTRY,
  EARLIER_RUNS_ENTRY,
  UNDOING_ENTRY,
  REWIND_ENTRY,
  LEFTOVERS_ENTRY,
]);

/** The steps, waits and children with an `undo` from which a retry can begin. */
export function listRetrySteps(entries: readonly JournalEntry[]): readonly JournalEntry[] {
  return entries.filter(isRetryStep);
}

/** @param entries in the order in which they were first recorded */
export function findRetryStep(entries: readonly JournalEntry[], start: RetryStart): JournalEntry | undefined {
  return 'step' in start
    ? listRetrySteps(entries).find(({ name }) => [name, toStepLabel(name)].includes(start.step))
    : listReleaseWork(entries).find((entry) => listEntryReleases(entry).includes(start.release));
}

/** Names the entry at which a retry begins. */
export function toRetryLabel(entry: JournalEntry): string {
  const answer = readChange(entry);
  return answer === undefined ? toStepLabel(entry.name) : `changed(${answer.change})`;
}

export function findRewoundSteps(entries: readonly JournalEntry[]): RewoundSteps | undefined {
  return entries.find(({ name }) => name === REWIND_ENTRY)?.value as RewoundSteps | undefined;
}

/**
 * Discards a step and what was recorded after it. An entry that does not change keeps its identity.
 *
 * @param entries in the order in which they were first recorded
 */
export function rewindJournal(
  entries: readonly JournalEntry[],
  { step, run, toHash }: Rewind,
): readonly JournalEntry[] {
  const first = entries.findIndex(({ name }) => name === step);
  const from = entries[first];
  if (from === undefined) return entries;
  const isPlaced = ({ name }: JournalEntry) =>
    !UNPLACED.has(name) && !ORDER_LOG.test(name) && parseUndoName(name) === undefined;
  const isPlacedCall = (entry: JournalEntry) => isPlaced(entry) && isStepEntry(entry);
  const later = entries.slice(first).filter(isPlaced);
  const cut = Math.min(...later.flatMap(({ order }) => order ?? []));
  // Discard timers that were still running, too. One may have raced the step, whose next run would lose to the expired
  // timer at once.
  const isOvertaken = ({ kind, state, signal, order = 0, wakeAt = Number.POSITIVE_INFINITY }: JournalEntry) =>
    kind !== 'step' && signal === undefined && (state === 'succeeded' ? order > cut : wakeAt > from.startedAt);
  // Reopen the `changed()` answers that precede the first discarded step instead of discarding them. Without an answer,
  // the task would seem to have passed the call on old code.
  const firstCall = later.findIndex(isStepEntry);
  const isReopened = (entry: JournalEntry, at: number) =>
    (firstCall === -1 || at < firstCall) && readChange(entry)?.kind === 'new';
  const discarded = new Set([...later.filter((entry, at) => !isReopened(entry, at)), ...entries.filter(isOvertaken)]);
  const kept = entries.filter(
    (entry) => !discarded.has(entry) && ![REWIND_ENTRY, LEFTOVERS_ENTRY, DISCARDED_CALLS_ENTRY].includes(entry.name),
  );
  const steps = listRetrySteps(later).filter(({ kind }) => kind === 'step');
  const rewound = [...Object.entries(findRewoundSteps(entries) ?? {}), ...steps.map(({ name }) => [toHash(name), run])];
  const value: RewoundSteps = Object.fromEntries(rewound.slice(-REWOUND_STEPS_MAX));
  return [
    ...reopenChanges(kept, kept.findLastIndex(isPlacedCall)).map((entry) => withoutOutcomesSince(entry, cut)),
    { name: REWIND_ENTRY, kind: 'step', state: 'succeeded', value, startedAt: from.startedAt },
    ...describeLeftovers(entries, { later, startedAt: from.startedAt }),
  ];
}

/**
 * Records the discarded steps whose `undo` has not succeeded. Their effects stay in place, and no other entry will show
 * that.
 */
function describeLeftovers(
  entries: readonly JournalEntry[],
  { later, startedAt }: { readonly later: readonly JournalEntry[]; readonly startedAt: number },
): readonly JournalEntry[] {
  const succeeded = new Set(entries.flatMap(({ name, state }) => (state === 'succeeded' ? name : [])));
  const added = later.flatMap(({ name, undoable }) =>
    undoable === true && !succeeded.has(toUndoName(name)) ? name : [],
  );
  return toLeftoverEntries([...listLeftoverSteps(entries), ...added], startedAt);
}

/** Removes the outcome numbers from `cut` on from an entry, because the next run reuses them for other outcomes. */
function withoutOutcomesSince(entry: JournalEntry, cut: number): JournalEntry {
  const end = findRunEnd([entry]);
  if (end !== undefined) return { ...entry, value: { ...end, doubtful: end.doubtful.filter((order) => order < cut) } };
  if (!ORDER_LOG.test(entry.name)) return entry;
  const numbers = Object.entries(entry.value as Readonly<Record<string, number>>);
  const earlier = numbers.filter(([, order]) => order < cut);
  return earlier.length === numbers.length ? entry : { ...entry, value: Object.fromEntries(earlier) };
}
