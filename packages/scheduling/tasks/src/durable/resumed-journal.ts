import type { JournalEntry } from '../records/task.ts';
import { retryChanges } from './change-answers.ts';
import {
  type EarlierRuns,
  findEarlierRuns,
  findRunEnd,
  guessCleanUp,
  isCutOff,
  isHandlerStep,
  listCleanUp,
} from './clean-up.ts';
import {
  findSettledChildren,
  isSignalTimeout,
  listCaughtFailures,
  listRedoneSteps,
  releaseCaughtFailures,
  toContinuationName,
} from './continuations.ts';
import { DISCARDED_CALLS_ENTRY, describeDiscardedCalls } from './discarded-calls.ts';
import { EARLIER_RUNS_ENTRY, isOrderLog, parseChildEntryName, parseUndoName } from './entry-names.ts';
import { listKeptOutcomes } from './kept-outcomes.ts';
import { type ChildRecord, findFailedUndo, findFinalFailure, listUndoneSteps } from './undo.ts';

const CHILDREN_MAX = 200;
const DISCARDED_MAX = 10_000;
const AFTER_UNDONE_MAX = 10_000;

/** A step that is to run again from its first try. A later `generation` has another idempotency key. */
export function toReopened({ name, kind, startedAt }: JournalEntry, generation: number | undefined): JournalEntry {
  return { name, kind, state: 'pending', ...(generation !== undefined && { generation }), startedAt };
}

/** A kept failure whose interrupted try was undone. It needs no second undo, and a new idempotency key if it ever runs again. */
function toReversedFailure({ undoable: _, generation = 0, ...failure }: JournalEntry): JournalEntry {
  return { ...failure, generation: generation + 1 };
}

/**
 * Applies `repeatCaught`, if a retry has asked for it since the journal was last loaded. That retry may have retried the
 * children and then ended without an attempt.
 */
export function applyRepeatCaught(
  entries: readonly JournalEntry[],
  {
    loadedRun,
    retried,
  }: { readonly loadedRun: number; readonly retried: { readonly repeatCaughtRun?: number } | undefined },
): readonly JournalEntry[] {
  return (retried?.repeatCaughtRun ?? 0) > loadedRun ? releaseCaughtFailures(entries) : entries;
}

/**
 * Returns the journal with which a manual retry begins. Undone steps and failures are discarded, except for the failures
 * that the handler has built on. An entry that does not change keeps its identity.
 *
 * A signal timeout counts as a failure only after an undo. Otherwise a retry continues past it at once.
 * A wait that has lost a race to a failure begins again with that call.
 */
export function toResumedJournal(entries: readonly JournalEntry[]): readonly JournalEntry[] {
  const undone = listRedoneSteps(entries);
  const reversed = listUndoneSteps(entries);
  const caught = new Set<number | undefined>(listCaughtFailures(entries));
  const undoneSteps = entries.filter(({ name }) => undone.has(name)).map(withEndOfChild);
  const hasUndo = findFinalFailure(entries) !== undefined;
  const isRepeated = (entry: JournalEntry) =>
    (entry.state === 'failed' || (hasUndo && isSignalTimeout(entry))) && !caught.has(entry.order);
  const repeatedFailures = entries.filter((entry) => entry.state === 'failed' && isRepeated(entry));
  const mayHaveLostToFailure = (wait: JournalEntry) =>
    wait.closed === true && !caught.has(wait.order) && repeatedFailures.some((call) => hasOvertaken(call, wait));
  const obsoleteContinuations = new Set(
    entries
      .filter((entry) => isRepeated(entry) || mayHaveLostToFailure(entry))
      .flatMap(({ order, undoes }) => (order === undefined || undoes !== undefined ? [] : toContinuationName(order))),
  );
  const restartedSleeps = listRestartedSleeps(entries, repeatedFailures);
  const resumed = entries.flatMap((entry): JournalEntry[] => {
    const { name, state, generation } = entry;
    // The next run may give the number of a discarded failure to another outcome.
    if (obsoleteContinuations.has(name)) return [];
    if ([EARLIER_RUNS_ENTRY, DISCARDED_CALLS_ENTRY].includes(name) || parseUndoName(name) !== undefined) return [];
    // Keep the record of a child's failed undo, because the retry may end before it reads that child again.
    if (findFailedUndo(entry) !== undefined) return [entry];
    if (undone.has(name)) return [toReopened(entry, (generation ?? 0) + 1)];
    if (reversed.has(name)) return [toReversedFailure(entry)];
    if (hasUndo && entry.kind === 'signal' && state === 'pending') return [];
    if (mayHaveLostToFailure(entry) || restartedSleeps.has(entry)) return [];
    if (entry.kind === 'sleep' && undoneSteps.some((step) => hasOvertaken(step, entry))) return [];
    if (!isRepeated(entry)) return [entry];
    // A step that was interrupted may have had its effect, and is undone if the retry ends before it has run again.
    if (entry.undoable === true) return [{ ...toReopened(entry, generation), undoable: true }];
    return generation === undefined ? [] : [toReopened(entry, generation)];
  });
  const kept = new Set(resumed);
  const repeated = entries.filter((entry) => !kept.has(entry) && parseUndoName(entry.name) === undefined);
  const all = [...resumed, ...describeDiscardedCalls(entries, resumed)];
  return [...retryChanges(all, repeated), ...describeEarlierRuns(entries, resumed)];
}

/** A doubtful failure counts too, because the retry may still come to repeat it. */
function listRestartedSleeps(
  entries: readonly JournalEntry[],
  repeated: readonly JournalEntry[],
): ReadonlySet<JournalEntry> {
  const end = findRunEnd(entries);
  const [timeouts, doubtful] = [new Set(end?.timeoutSleeps), new Set<number | undefined>(end?.doubtful)];
  const failures = [...repeated, ...entries.filter(({ order }) => doubtful.has(order))];
  // An automatic retry may have built on the timeout after the recorded end.
  const fatal = new Set(isCutOff(entries) ? [] : end?.fatalSleeps);
  const undone = listUndoneSteps(entries);
  const standing = entries.filter(({ name, undoable }) => undoable === true && !undone.has(name));
  const isFatal = ({ name, finishedAt = Number.POSITIVE_INFINITY }: JournalEntry) =>
    fatal.has(name) && standing.every(({ startedAt }) => startedAt < finishedAt);
  const isOvertaken = (sleep: JournalEntry) =>
    timeouts.has(sleep.name) && failures.some((call) => hasOvertaken(call, sleep));
  return new Set(entries.filter((entry) => isFatal(entry) || isOvertaken(entry)));
}

/**
 * Gives a child's entry the time at which the child finished. The entry itself ends with the submit, but a timer races
 * the child.
 */
function withEndOfChild(entry: JournalEntry): JournalEntry {
  const child = parseChildEntryName(entry.name) === undefined ? undefined : (entry.value as ChildRecord | undefined);
  return child === undefined ? entry : { ...entry, finishedAt: child.finishedAt };
}

/** Whether the step ended while the timer ran. If that was a race, the step's next run would lose it to the expired timer. */
export function hasOvertaken({ order, startedAt, finishedAt = startedAt }: JournalEntry, timer: JournalEntry): boolean {
  if (order === undefined || (timer.state === 'succeeded' && (timer.order ?? 0) < order)) return false;
  return timer.startedAt < finishedAt || timer.startedAt <= startedAt;
}

/** The numbers of the outcomes in `resumed` whose calls may have begun after the first undone step or repeated wait had ended. */
function listAfterUndone(entries: readonly JournalEntry[], resumed: readonly JournalEntry[]): readonly number[] {
  const undone = listRedoneSteps(entries);
  const isRepeated = (entry: JournalEntry) =>
    undone.has(entry.name) || (isSignalTimeout(entry) && !resumed.includes(entry));
  const steps = entries.filter((entry) => isRepeated(entry) && entry.order !== undefined);
  if (steps.length === 0) return [];
  const first = Math.min(...steps.map(({ order = 0 }) => order));
  const endedAt = Math.min(...steps.map(({ startedAt, finishedAt = startedAt }) => finishedAt));
  const listNumbers = ({ name, value = {}, order = 0, startedAt }: JournalEntry): readonly number[] => {
    if (isOrderLog(name)) return Object.values(value as Record<string, number>);
    return startedAt >= endedAt ? [order] : [];
  };
  return resumed.flatMap(listNumbers).filter((order) => order > first);
}

function describeEarlierRuns(
  entries: readonly JournalEntry[],
  resumed: readonly JournalEntry[],
): readonly JournalEntry[] {
  const { doubtful: doubted = [], cleanUpChildren = [], thrownAt, submits = 0 } = findRunEnd(entries) ?? {};
  const { settledChildren, settledUntil } = findSettledChildren(entries);
  const kept = new Set(resumed.map(({ order }) => order));
  const doubtful = doubted.filter((order) => kept.has(order));
  const listed = listCleanUp(entries);
  const cleanUp = listed.cleanUp.filter((order) => kept.has(order));
  const suspected = [...listed.suspected, ...guessCleanUp(entries)].filter((order) => kept.has(order));
  const earlier = findEarlierRuns(entries);
  const own = entries.filter(({ name }) => parseUndoName(name) === undefined);
  const orders = own.flatMap(({ order }) => order ?? []);
  const lastOrder = Math.max(0, ...orders);
  const inherited = earlier?.children ?? [];
  const added = cleanUpChildren.filter((key) => !inherited.some((child) => child.key === key));
  const children = [...inherited, ...added.map((key) => ({ key, order: lastOrder }))];
  const keepsUndo = resumed.some(({ undoable }) => undoable === true);
  const hasUnfinishedRepeat = entries.some(
    (entry) => isHandlerStep(entry) && entry.generation !== undefined && entry.state !== 'succeeded',
  );
  const afterUndone = [...new Set([...(earlier?.afterUndone ?? []), ...listAfterUndone(entries, resumed)])];
  const keptOutcomes = listKeptOutcomes(entries);
  const lists = [cleanUp, suspected, doubtful, children, afterUndone, keptOutcomes];
  if (lists.every(({ length }) => length === 0) && !keepsUndo && !hasUnfinishedRepeat) return [];
  const inheritsCleanUp =
    [...cleanUp, ...suspected].some((order) => order <= (earlier?.lastOrder ?? 0)) ||
    inherited.some(({ key }) => !cleanUpChildren.includes(key));
  const discarded = [...(earlier?.discarded ?? []), ...orders.filter((order) => !kept.has(order))];
  const endedAt = Math.max(...entries.map(({ startedAt, finishedAt = startedAt }) => finishedAt));
  const value: EarlierRuns = {
    count: (earlier?.count ?? 0) + 1,
    endedAt,
    cleanUp,
    suspected,
    lastOrder,
    discarded: discarded.slice(-DISCARDED_MAX),
    ...(afterUndone.length > 0 && { afterUndone: afterUndone.slice(0, AFTER_UNDONE_MAX) }),
    children: children.slice(-CHILDREN_MAX),
    // A run may have repeated the clean-up before it came to the children of an earlier one.
    submits: Math.max(earlier?.submits ?? 0, inheritsCleanUp ? 0 : submits),
    doubtful,
    ...(settledChildren.length > 0 && { settledChildren }),
    ...(settledUntil && { settledUntil }),
    ...(thrownAt !== undefined && { thrownAt }),
    ...(keptOutcomes.length > 0 && { kept: keptOutcomes }),
  };
  return [{ name: EARLIER_RUNS_ENTRY, kind: 'step', state: 'succeeded', value, startedAt: endedAt }];
}
