/** What a journal says about the clean-up of its task. Steps are named by their `order`, which bounds the size of a list. */
import type { JournalEntry, TaskId } from '../records/task.ts';
import {
  EARLIER_RUNS_ENTRY,
  INTERRUPTION_ENTRY,
  isRetryStep,
  isStepEntry,
  parseChildEntryName,
  parseUndoName,
  RUN_END_ENTRY,
  toChildLabel,
  toStepLabel,
} from './entry-names.ts';

/** If more steps than this follow a failure, they are probably further work and not a clean-up. */
const GUESSED_STEPS_MAX = 10;

/** The steps of `catch` and `finally` blocks. */
export interface CleanUpSteps {
  /** They ran in reaction to the failure that the handler threw, or to a cancellation or limit. */
  readonly cleanUp: readonly number[];
  /** They may have been a clean-up: they stand outside blocks, or the cause of the handler's error or their place is unknown. */
  readonly suspected: readonly number[];
}

/** How the handler ended in the latest attempt of this run. */
export interface RunEnd extends CleanUpSteps {
  /** The steps that the handler reached. */
  readonly reached: readonly number[];
  /** The failures of steps and children, and the signal timeouts, that the handler caught and built on. */
  readonly caught: readonly number[];
  /** The children behind those failures, which a retry of the task leaves as they are. */
  readonly settledChildren: readonly TaskId[];
  /** Stands in for `settledChildren` if they are too many. */
  readonly settledUntil?: SettledPeriod;
  /** Further failures that a retry keeps if their continuation may be in place, such as a step whose undo has failed. */
  readonly provisional?: readonly number[];
  /**
   * Those of both lists that may have made the handler throw an error of its own, or that an interruption may have hidden.
   * Also the failed steps that an interrupted handler has thrown.
   */
  readonly doubtful: readonly number[];
  /** Identifies the code that has created that error. */
  readonly thrownAt?: string;
  /** The number of children without an `undo` that the handler has submitted outside its clean-up. */
  readonly submits?: number;
  /** The steps that the next attempt has to reach before it does anything new. */
  readonly guarded: readonly number[];
  readonly guardedChild?: GuardedChild;
  /** The keys of the children that a `catch` or `finally` block has submitted. */
  readonly cleanUpChildren: readonly string[];
  /** The keys of the first other children without an `undo` that were submitted after a step or child with one. */
  readonly laterChildren?: readonly string[];
  /** The names of the sleeps that are in a race and have not won it, and were running when a step or child failed. */
  readonly timeoutSleeps?: readonly string[];
  /** The names of the sleeps that have beaten a step or child, without lasting work after that, and of the timeouts beside them. */
  readonly fatalSleeps?: readonly string[];
  /** The names of the other sleeps that have beaten a step or child, if the handler has thrown. */
  readonly caughtSleeps?: readonly string[];
}

/** All children that had failed by a time, with exceptions. */
interface SettledPeriod {
  readonly at: number;
  readonly except: readonly TaskId[];
}

/** A success that a manual retry keeps, although it followed a step that was undone and runs again. */
export interface KeptOutcome {
  readonly kind: 'step' | 'child' | 'signal';
  /** The name of the step or wait, the key of the child, or the name of a signal that no wait has received. */
  readonly name: string;
  /** The undone step, or `child KEY`. */
  readonly after: string;
}

/** The first child of a clean-up, which the next attempt has to reach too. */
export interface GuardedChild {
  readonly key: string;
  /** The number of submits before it. */
  readonly index: number;
}

/** What a manual retry has inherited. */
export interface EarlierRuns extends CleanUpSteps, Pick<RunEnd, 'thrownAt' | 'settledUntil'> {
  /** The number of runs since the first one that has left this record. */
  readonly count: number;
  /** The time of their last record. */
  readonly endedAt: number;
  /** The highest number that they have used. */
  readonly lastOrder: number;
  /** The numbers of the outcomes that the retry has discarded. */
  readonly discarded: readonly number[];
  /** The numbers of the kept outcomes that may have depended on a step that was undone. */
  readonly afterUndone?: readonly number[];
  /** The children that their clean-ups have submitted, each with the `lastOrder` of the first run that did. */
  readonly children: readonly { readonly key: string; readonly order: number }[];
  /** The number of other children that preceded the oldest of their clean-ups. */
  readonly submits?: number;
  /** The caught failures that run again if the retry ends with the same error of the handler's own, or throws them. */
  readonly doubtful: readonly number[];
  /** The children whose failures the retry has kept. */
  readonly settledChildren?: readonly TaskId[];
  readonly kept?: readonly KeptOutcome[];
}

export function findRunEnd(entries: readonly JournalEntry[]): RunEnd | undefined {
  return entries.find(({ name }) => name === RUN_END_ENTRY)?.value as RunEnd | undefined;
}

/** Whether a run with calls to repeat did not get to record its end, as after a forced cancellation. */
export function isCutOff(entries: readonly JournalEntry[]): boolean {
  const end = entries.find(({ name }) => name === RUN_END_ENTRY);
  // An automatic retry may have continued after the recorded end.
  return end === undefined || entries.some((entry) => isRetryStep(entry) && entry.startedAt > end.startedAt);
}

export function findEarlierRuns(entries: readonly JournalEntry[]): EarlierRuns | undefined {
  return entries.find(({ name }) => name === EARLIER_RUNS_ENTRY)?.value as EarlierRuns | undefined;
}

/**
 * The numbers of the outcomes that a manual retry does not wait for: those that it has discarded, those of a clean-up, which
 * it reaches only if it needs it again, and those that it reaches only when an undone step has run again.
 */
export function listUnexpectedOutcomes(earlier: EarlierRuns): readonly number[] {
  return [...earlier.discarded, ...earlier.cleanUp, ...earlier.suspected, ...(earlier.afterUndone ?? [])];
}

/** Whether a manual retry has kept the entry of a step from an earlier run. */
export function isInherited({ order, startedAt }: JournalEntry, earlier: EarlierRuns | undefined): boolean {
  if (earlier === undefined) return false;
  return order === undefined ? startedAt <= earlier.endedAt : order <= earlier.lastOrder;
}

/** The clean-up steps of this run, and those of earlier runs that this run has not come to. */
export function listCleanUp(entries: readonly JournalEntry[]): CleanUpSteps {
  const end = findRunEnd(entries);
  const reached = new Set(end?.reached);
  const list = (kind: keyof CleanUpSteps) => [
    ...(findEarlierRuns(entries)?.[kind] ?? []).filter((order) => !reached.has(order)),
    ...(end?.[kind] ?? []),
  ];
  const interruptedAt = entries.find(({ name }) => name === INTERRUPTION_ENTRY)?.order ?? Number.POSITIVE_INFINITY;
  const afterInterruption = entries
    .filter(isHandlerStep)
    .flatMap(({ order = 0 }) => (order > interruptedAt ? order : []));
  return { cleanUp: [...new Set([...list('cleanUp'), ...afterInterruption])], suspected: list('suspected') };
}

/**
 * The steps after the last failure of a finished task whose handler has not described its end. It was forced to stop, has crashed, or has a journal that records no ends.
 */
export function guessCleanUp(entries: readonly JournalEntry[]): readonly number[] {
  if (entries.some(({ name }) => name === RUN_END_ENTRY || name === INTERRUPTION_ENTRY)) return [];
  const steps = entries.filter(isHandlerStep).toSorted(({ order: a = 0 }, { order: b = 0 }) => a - b);
  const failed = steps.findLast(({ state }) => state === 'failed');
  if (failed?.finishedAt === undefined) return [];
  const { finishedAt } = failed;
  const later = steps.slice(steps.indexOf(failed) + 1).filter(({ startedAt }) => startedAt >= finishedAt);
  return later.length > GUESSED_STEPS_MAX ? [] : later.flatMap(({ order }) => order ?? []);
}

/**
 * Returns the entries of the clean-up that a manual retry cannot take into account: the steps of `catch` and `finally`
 * blocks, and each undo that was due and did not succeed.
 */
export function findCleanUpEntries(
  entries: readonly JournalEntry[],
  guessed: readonly number[] = [],
): readonly JournalEntry[] {
  const { cleanUp, suspected } = listCleanUp(entries);
  const orders = new Set<number | undefined>([...cleanUp, ...suspected, ...guessed]);
  // A child without a result never has its `undo` called. Its entry shows that by having no value, which is set just
  // before the call.
  const neverDue = new Set<string | undefined>(
    entries.flatMap(({ name, value }) => (value === undefined && parseChildEntryName(name) !== undefined ? name : [])),
  );
  return entries.filter((entry) =>
    parseUndoName(entry.name) === undefined
      ? isHandlerStep(entry) && orders.has(entry.order)
      : entry.state !== 'succeeded' && !neverDue.has(entry.undoes),
  );
}

/** The names of the clean-up steps of a finished task, for display. Its retry is safe if there are none. */
export function findCleanUpSteps(entries: readonly JournalEntry[]): readonly string[] {
  const steps = findCleanUpEntries(entries, guessCleanUp(entries)).map(({ name }) => toStepLabel(name));
  return [...steps, ...(findRunEnd(entries)?.cleanUpChildren ?? []).map(toChildLabel)];
}

/** The key of the new child that a clean-up submits in a manual retry. @param run counted from 1 */
export function toRepeatedChildKey(key: string, run: number): string {
  return `${key} (run ${run})`;
}

/** Reverses `toRepeatedChildKey`, and returns any other key unchanged. */
export function toFirstChildKey(key: string): string {
  return key.replace(/ \(run \d+\)$/, '');
}

/** Whether the entry is a step that is not an undo. Undos are numbered apart from the handler's own outcomes. */
export function isHandlerStep(entry: JournalEntry): boolean {
  return entry.kind === 'step' && isStepEntry(entry) && parseUndoName(entry.name) === undefined;
}
