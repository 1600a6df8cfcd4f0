import type { JournalEntry } from '../records/task.ts';
import { type EarlierRuns, findEarlierRuns, findRunEnd, guessCleanUp, isHandlerStep, listCleanUp } from './clean-up.ts';
import { EARLIER_RUNS_ENTRY, parseUndoName } from './entry-names.ts';
import { listUndoneSteps } from './undo.ts';

const FAILED_NAMES_MAX = 100;
const DISCARDED_MAX = 10_000;

/** A step that is to run again from its first try. A later `generation` has another idempotency key. */
export function toReopened({ name, kind, startedAt }: JournalEntry, generation: number | undefined): JournalEntry {
  return { name, kind, state: 'pending', ...(generation !== undefined && { generation }), startedAt };
}

/**
 * Returns the journal with which a manual retry begins. Undone steps and failures are discarded, except for the failures
 * that the handler has built on. An entry that does not change keeps its identity.
 */
export function toResumedJournal(entries: readonly JournalEntry[]): readonly JournalEntry[] {
  const end = findRunEnd(entries);
  const undone = listUndoneSteps(entries);
  const caught = new Set<number | undefined>(end?.caught);
  const isFailure = ({ name, state, order }: JournalEntry) =>
    state === 'failed' && order !== undefined && parseUndoName(name) === undefined;
  const repeatsWork = undone.size > 0 || entries.some((entry) => isFailure(entry) && !caught.has(entry.order));
  // A retry that repeats nothing else first tries to get further with the caught failures as they are.
  if (end?.isCauseUnknown === true && repeatsWork) caught.clear();
  const undoneSteps = entries.filter(({ name }) => undone.has(name));
  const resumed = entries.flatMap((entry): JournalEntry[] => {
    const { name, state, order, generation } = entry;
    if (name === EARLIER_RUNS_ENTRY || parseUndoName(name) !== undefined) return [];
    if (undone.has(name)) return [toReopened(entry, (generation ?? 0) + 1)];
    if (isTimer(entry) && undoneSteps.some((step) => hasOvertaken(step, entry))) return [];
    if (state !== 'failed' || caught.has(order)) return [entry];
    // A step that was interrupted may have had its effect, and is undone if the retry ends before it has run again.
    if (entry.undoable === true) return [{ ...toReopened(entry, generation), undoable: true }];
    return generation === undefined ? [] : [toReopened(entry, generation)];
  });
  const doubtful = end?.isCauseUnknown === true && !repeatsWork ? end.caught : [];
  return [...resumed, ...describeEarlierRuns(entries, { resumed, doubtful })];
}

function isTimer({ kind, state, wakeAt }: JournalEntry): boolean {
  return kind === 'sleep' || (kind === 'signal' && state === 'pending' && wakeAt !== undefined);
}

/** Whether the step ended while the timer ran. If that was a race, the step's next run would lose it to the expired timer. */
function hasOvertaken({ order, startedAt, finishedAt = startedAt }: JournalEntry, timer: JournalEntry): boolean {
  if (order === undefined || (timer.state === 'succeeded' && (timer.order ?? 0) < order)) return false;
  return timer.startedAt < finishedAt || timer.startedAt <= startedAt;
}

function describeEarlierRuns(
  entries: readonly JournalEntry[],
  { resumed, doubtful }: { readonly resumed: readonly JournalEntry[]; readonly doubtful: readonly number[] },
): readonly JournalEntry[] {
  const kept = new Set(resumed.map(({ order }) => order));
  const listed = listCleanUp(entries);
  const cleanUp = listed.cleanUp.filter((order) => kept.has(order));
  const suspected = [...listed.suspected, ...guessCleanUp(entries)].filter((order) => kept.has(order));
  if (cleanUp.length + suspected.length + doubtful.length === 0) return [];
  const own = entries.filter(({ name }) => parseUndoName(name) === undefined);
  const orders = own.flatMap(({ order }) => order ?? []);
  const discarded = [...(findEarlierRuns(entries)?.discarded ?? []), ...orders.filter((order) => !kept.has(order))];
  const failed = entries.filter((entry) => isHandlerStep(entry) && entry.state === 'failed').map(({ name }) => name);
  const value: EarlierRuns = {
    cleanUp,
    suspected,
    lastOrder: Math.max(0, ...orders),
    discarded: discarded.slice(-DISCARDED_MAX),
    failed: failed.slice(-FAILED_NAMES_MAX),
    doubtful,
  };
  const startedAt = entries.at(-1)?.startedAt ?? 0;
  return [{ name: EARLIER_RUNS_ENTRY, kind: 'step', state: 'succeeded', value, startedAt }];
}
