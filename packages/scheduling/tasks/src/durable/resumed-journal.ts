import type { JournalEntry } from '../records/task.ts';
import { type EarlierRuns, findEarlierRuns, findRunEnd, guessCleanUp, isHandlerStep, listCleanUp } from './clean-up.ts';
import { EARLIER_RUNS_ENTRY, isOrderLog, parseUndoName } from './entry-names.ts';
import { listUndoneSteps } from './undo.ts';

const CHILDREN_MAX = 200;
const KEPT_NAMES_MAX = 10;
const DISCARDED_MAX = 10_000;
const AFTER_UNDONE_MAX = 10_000;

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
  return [...resumed, ...describeEarlierRuns(entries, resumed)];
}

/**
 * Returns a warning if a manual retry keeps steps that followed an undone one, because their results may derive from it.
 *
 * @param resumed the journal with which the retry begins, in the order in which its entries were first recorded
 */
export function describeKeptSteps(resumed: readonly JournalEntry[]): string | undefined {
  const first = resumed.findIndex(({ state, generation }) => state === 'pending' && generation !== undefined);
  const undone = resumed[first];
  if (undone === undefined) return undefined;
  const { cleanUp, suspected } = listCleanUp(resumed);
  const named = new Set<number | undefined>([...cleanUp, ...suspected]);
  const kept = resumed
    .slice(first)
    .filter((entry) => isHandlerStep(entry) && entry.state === 'succeeded' && !named.has(entry.order))
    .filter(({ name, startedAt }) => !name.startsWith('reeve:') && startedAt >= undone.startedAt);
  if (kept.length === 0) return undefined;
  const quote = ({ name }: JournalEntry) => JSON.stringify(name.slice(0, 200));
  const names = kept.slice(0, KEPT_NAMES_MAX).map(quote).join(', ') + (kept.length > KEPT_NAMES_MAX ? ' and more' : '');
  return `The step ${quote(undone)} was undone and runs again, but this retry keeps the results of later steps: ${names}. If they have used its result, cancel the task and retry it with --fresh. A step that has an "undo" runs again too.`;
}

function isTimer({ kind, state, wakeAt }: JournalEntry): boolean {
  return kind === 'sleep' || (kind === 'signal' && state === 'pending' && wakeAt !== undefined);
}

/** Whether the step ended while the timer ran. If that was a race, the step's next run would lose it to the expired timer. */
function hasOvertaken({ order, startedAt, finishedAt = startedAt }: JournalEntry, timer: JournalEntry): boolean {
  if (order === undefined || (timer.state === 'succeeded' && (timer.order ?? 0) < order)) return false;
  return timer.startedAt < finishedAt || timer.startedAt <= startedAt;
}

/** The numbers of the outcomes in `resumed` whose calls may have begun after the first undone step had ended. */
function listAfterUndone(entries: readonly JournalEntry[], resumed: readonly JournalEntry[]): readonly number[] {
  const undone = listUndoneSteps(entries);
  const steps = entries.filter(({ name, order }) => undone.has(name) && order !== undefined);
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
  const { doubtful = [], cleanUpChildren = [], thrownAt, submits = 0 } = findRunEnd(entries) ?? {};
  const kept = new Set(resumed.map(({ order }) => order));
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
  const lists = [cleanUp, suspected, doubtful, children, afterUndone];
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
    submits: inheritsCleanUp ? (earlier?.submits ?? 0) : submits,
    doubtful,
    ...(thrownAt !== undefined && { thrownAt }),
  };
  return [{ name: EARLIER_RUNS_ENTRY, kind: 'step', state: 'succeeded', value, startedAt: endedAt }];
}
