/**
 * The work with which a handler continues after a failed step or child, or a signal timeout. A manual retry keeps the failure
 * while that work may be in place. It is recorded before it runs, because a handler that is cut off cannot report which
 * failures it has caught.
 */
import type { JournalEntry, TaskId, TaskStatus } from '../records/task.ts';
import { findRunEnd, isCutOff, isHandlerStep, type RunEnd } from './clean-up.ts';
import { INTERRUPTION_ENTRY, ORDER_PREFIX } from './entry-names.ts';
import { isInterrupted } from './release-work.ts';
import { listUndoneSteps } from './undo.ts';

const CONTINUATION_PREFIX = `${ORDER_PREFIX}of the work after `;
/** Keeps an entry well below the size limit. */
export const SETTLED_CHILDREN_MAX = 2_000;

type SettledChildren = Pick<RunEnd, 'settledChildren' | 'settledUntil'>;

/** The value of a continuation's entry. */
export interface Continuation {
  /** The entry names of its first steps and children. */
  readonly calls: readonly string[];
  /** Its steps without an `undo` that have begun twice. The first try may have had an effect, whatever the later ones do. */
  readonly restarted: readonly string[];
  /** Set once `repeatCaught` has released the failed steps and children. It then keeps only signal timeouts. */
  readonly isReleased?: true;
}

/** Part of the value of a failed call about children. */
export interface AwaitedChildren {
  /** Absent if they are too many. */
  readonly taskIds?: readonly TaskId[];
  /** When the last of them finished. */
  readonly at?: number | undefined;
}

/** @param failure the number of the failed call's outcome */
export function toContinuationName(failure: number): string {
  return CONTINUATION_PREFIX + failure;
}

/** The numbers of the failures that a manual retry keeps, because the handler has built on them. */
export function listCaughtFailures(entries: readonly JournalEntry[]): readonly number[] {
  return [...(findRunEnd(entries)?.caught ?? []), ...listContinued(entries).flatMap(({ order }) => order ?? [])];
}

/** Drops what shows that the handler has built on its failed steps and children, so that a manual retry repeats them all. */
export function releaseCaughtFailures(entries: readonly JournalEntry[]): readonly JournalEntry[] {
  const waits = new Set(entries.flatMap(({ kind, order }) => (kind === 'signal' ? (order ?? []) : [])));
  const hasTimeout = entries.some(isSignalTimeout);
  const release = (entry: JournalEntry) =>
    hasTimeout ? { ...entry, value: { ...(entry.value as Continuation), isReleased: true } } : [];
  return entries.flatMap((entry) => {
    const end = findRunEnd([entry]);
    if (end === undefined) return entry.name.startsWith(CONTINUATION_PREFIX) ? release(entry) : entry;
    const { settledUntil: _, caughtSleeps, fatalSleeps = [], ...rest } = end;
    const value: RunEnd = {
      ...rest,
      caught: end.caught.filter((order) => waits.has(order)),
      settledChildren: [],
      fatalSleeps: [...fatalSleeps, ...(caughtSleeps ?? [])],
    };
    return { ...entry, value };
  });
}

/** The undone steps that a manual retry runs again. One that has failed stays failed if the handler has built on that. */
export function listRedoneSteps(entries: readonly JournalEntry[]): ReadonlySet<string> {
  const undone = new Set(listUndoneSteps(entries));
  const failed = entries.filter((entry) => undone.has(entry.name) && entry.state === 'failed' && !isInterrupted(entry));
  const caught = new Set<number | undefined>(failed.length === 0 ? [] : listCaughtFailures(entries));
  for (const { name, order } of failed) if (caught.has(order)) undone.delete(name);
  return undone;
}

/** The children behind the caught failures, which the retry leaves as they are. */
export function findSettledChildren(entries: readonly JournalEntry[]): SettledChildren {
  const { settledChildren = [], settledUntil } = findRunEnd(entries) ?? {};
  const awaited = listContinued(entries).flatMap((failure) => findAwaited(failure) ?? []);
  return addSettledChildren({ settledChildren, ...(settledUntil && { settledUntil }) }, { awaited, except: [] });
}

/** Lists the children by id if they fit. @param except the children whose failures a retry repeats */
export function addSettledChildren(
  known: SettledChildren,
  { awaited, except }: { readonly awaited: readonly AwaitedChildren[]; readonly except: readonly TaskId[] },
): SettledChildren {
  const settled = new Set([...known.settledChildren, ...awaited.flatMap(({ taskIds = [] }) => taskIds)]);
  if (settled.size <= SETTLED_CHILDREN_MAX && awaited.every(({ taskIds }) => taskIds !== undefined))
    return { ...known, settledChildren: [...settled] };
  const at = awaited.reduce((latest, one) => Math.max(latest, one.at ?? 0), known.settledUntil?.at ?? 0);
  const repeated = [...new Set([...except, ...(known.settledUntil?.except ?? [])])].filter((id) => !settled.has(id));
  return { ...known, settledUntil: { at, except: repeated.slice(0, SETTLED_CHILDREN_MAX) } };
}

/** Returns a function that tells whether a child is among them. */
export function buildSettledCheck(entries: readonly JournalEntry[]): (child: TaskId, status?: TaskStatus) => boolean {
  const { settledChildren, settledUntil: { at = 0, except = [] } = {} } = findSettledChildren(entries);
  const [settled, repeated] = [new Set(settledChildren), new Set(except)];
  return (child, status) =>
    settled.has(child) || (status !== undefined && status.finishedAt <= at && !repeated.has(child));
}

/** Returns a function that tells whether a call which the handler has made may have had an effect, and was not undone. */
export function buildEffectCheck(entries: readonly JournalEntry[]): (name: string) => boolean {
  const undone = listUndoneSteps(entries);
  const restarted = new Set(listContinuations(entries).flatMap((continuation) => continuation.restarted));
  const idle = new Set(entries.filter(hasFailedWithoutEffect).map(({ name }) => name));
  return (name) => !undone.has(name) && (restarted.has(name) || !idle.has(name));
}

function hasFailedWithoutEffect(entry: JournalEntry): boolean {
  const { state, undoable, wasIdle, failedTries = [] } = entry;
  if (state !== 'failed' || undoable === true || (isInterrupted(entry) && !wasIdle)) return false;
  return failedTries.every(({ error }) => error.code !== 'timed_out');
}

/** The failures up to the last one whose continuation may be in place. A handler that got to its end has narrowed them down. */
function listContinued(entries: readonly JournalEntry[]): readonly JournalEntry[] {
  const mayBeInPlace = buildEffectCheck(entries);
  const standing = listContinuations(entries).filter(({ calls }) => calls.some(mayBeInPlace));
  const lastForTimeouts = Math.max(...standing.map(({ failure }) => failure));
  const last = Math.max(...standing.flatMap(({ failure, isReleased }) => (isReleased ? [] : failure)));
  const isStopped = isCutOff(entries) || entries.some(({ name }) => name === INTERRUPTION_ENTRY);
  const provisional = new Set(findRunEnd(entries)?.provisional);
  return entries.filter((entry) => {
    const { order } = entry;
    if (order === undefined || !(isStopped || provisional.has(order))) return false;
    return isSignalTimeout(entry) ? order <= lastForTimeouts : isFailedCall(entry) && order <= last;
  });
}

export function isSignalTimeout({ kind, state, signal }: JournalEntry): boolean {
  return kind === 'signal' && state === 'succeeded' && signal === undefined;
}

/** Whether the entry is a failed step, or a failed call about children. */
export function isFailedCall(entry: JournalEntry): boolean {
  return entry.state === 'failed' && (isHandlerStep(entry) || findAwaited(entry) !== undefined);
}

function listContinuations(entries: readonly JournalEntry[]): readonly (Continuation & { readonly failure: number })[] {
  return entries
    .filter(({ name }) => name.startsWith(CONTINUATION_PREFIX))
    .map(({ name, value }) => ({
      ...(value as Continuation),
      failure: Number(name.slice(CONTINUATION_PREFIX.length)),
    }));
}

function findAwaited({ value }: JournalEntry): AwaitedChildren | undefined {
  const awaited = value as AwaitedChildren | undefined;
  return (awaited?.taskIds ?? awaited?.at) === undefined ? undefined : awaited;
}
