/** Decides when a durable task undoes its steps, and when it is done with that. */
import type { JournalEntry, TaskError, TaskId, TaskStatus } from '../records/task.ts';
import {
  ORDER_PREFIX,
  parseChildEntryName,
  parseUndoName,
  toStepLabel,
  toUndoName,
  UNDOING_ENTRY,
} from './entry-names.ts';

/** An attempt to undo that ends early, for example by a crash, is repeated this many times. */
const UNDO_RETRIES = 3;
const UNDO_BACKOFF_MS = 1_000;
const MESSAGE_CHARACTERS_MAX = 500;
const NAMED_MAX = 10;
const FAILED_UNDO_PREFIX = `${ORDER_PREFIX}of the failed undo in `;

/** Its value lists the steps that a fresh retry, or one from a step, has discarded without their undo. */
export const LEFTOVERS_ENTRY = `${ORDER_PREFIX}of the leftovers`;
export const LEFTOVERS_MAX = 100;

/** The failure or cancellation that ends a task once its steps are undone. */
export interface FinalFailure {
  readonly error: TaskError;
  readonly tryAfterMs?: number | undefined;
  readonly holdKey?: string | undefined;
  /** Whether the task was cancelled by then. A later cancellation does not change its outcome. */
  readonly isCancelled: boolean;
  /** The first step of its hand-written clean-up that had not succeeded. */
  readonly incompleteStep?: Pick<JournalEntry, 'name' | 'error'> | undefined;
}

/** The value of the entry of a child, from when its undo begins. */
export interface ChildRecord {
  readonly taskId: TaskId;
  readonly finishedAt: number;
}

/** A child without an `undo` whose failure the handler has awaited, and whose error has `undoFailed`. */
export interface FailedUndo {
  readonly taskId: TaskId;
  readonly childKey: string;
}

/** A child that cannot get the payload that the handler passes after an undone step has run again. */
export interface ChangedChild {
  readonly childKey: string;
  /** The name of that step's entry. */
  readonly step: string;
}

/** The name of the entry whose value is a `FailedUndo`. It has succeeded if the child has been retried since. */
export function toFailedUndoName(child: TaskId): string {
  return FAILED_UNDO_PREFIX + child;
}

export function findFailedUndo({ name, state, value }: JournalEntry): FailedUndo | undefined {
  return state === 'failed' && name.startsWith(FAILED_UNDO_PREFIX) ? (value as FailedUndo) : undefined;
}

/** Returns the entry that names these steps as leftovers, if there are any. */
export function toLeftoverEntries(steps: readonly string[], startedAt: number): readonly JournalEntry[] {
  const value = [...new Set(steps)].slice(-LEFTOVERS_MAX);
  return value.length === 0 ? [] : [{ name: LEFTOVERS_ENTRY, kind: 'step', state: 'succeeded', value, startedAt }];
}

/** Whether a handler has recorded nothing yet. A fresh retry may have put its leftovers into the journal. */
export function isBlankJournal(entries: readonly JournalEntry[]): boolean {
  return entries.every(({ name }) => name === LEFTOVERS_ENTRY);
}

/** Lists the steps that a retry has started over without their undo, and that have not succeeded since. */
export function listLeftoverSteps(entries: readonly JournalEntry[]): readonly string[] {
  const names = entries.find(({ name }) => name === LEFTOVERS_ENTRY)?.value as readonly string[] | undefined;
  if (names === undefined) return [];
  // A child's entry succeeds with the submit, so it does not show that the child has. A completed undo does, as it
  // needs a result.
  const undone = listUndoneSteps(entries);
  const hasSucceeded = ({ name, state }: JournalEntry) =>
    parseChildEntryName(name) === undefined ? state === 'succeeded' : undone.has(name);
  const redone = new Set(entries.filter(hasSucceeded).map(({ name }) => name));
  return names.filter((name) => !redone.has(name));
}

/** Adds the work of earlier runs that is still in place to the error that ends a task, once its undos have ended. */
export function withLeftovers(error: TaskError, entries: readonly JournalEntry[]): TaskError {
  const steps = listLeftoverSteps(entries).map(describeStep);
  if (steps.length === 0) return error;
  return {
    ...error,
    message: `${toClause(error.message)}; the work of an earlier run was not undone: ${formatNames(steps)}`,
    undoFailed: true,
  };
}

/** Adds the failed undos of the awaited children to the error that ends a task. */
export function withFailedUndos(error: TaskError, entries: readonly JournalEntry[]): TaskError {
  const children = entries
    .flatMap((entry) => findFailedUndo(entry) ?? [])
    .map(({ childKey, taskId }) => `child ${JSON.stringify(childKey)} (task ${taskId})`);
  if (children.length === 0) return error;
  return {
    ...error,
    message: `${toClause(error.message)}; an undo in ${formatNames(children)} has failed or not run`,
    undoFailed: true,
  };
}

/** Returns the status of a child as its parent has to see it, if the child's records show an open undo. */
export function withOpenUndo(status: TaskStatus): TaskStatus {
  const { outcome, error = { code: outcome, message: outcome } } = status;
  if ('undoFailed' in error) return status;
  return {
    ...status,
    error: { ...error, message: `${toClause(error.message)}; an undo in it has failed or not run`, undoFailed: true },
  };
}

/** Lists the first few names, and counts the others. */
export function formatNames(names: readonly string[]): string {
  const more = names.length > NAMED_MAX ? ` and ${names.length - NAMED_MAX} more` : '';
  return names.slice(0, NAMED_MAX).join(', ') + more;
}

/** Drops the full stop of a message that another clause follows. */
export function toClause(message: string): string {
  return message.replace(/(?<!\.)\.$/, '');
}

export function describeChangedChild(parent: TaskId, { childKey, step }: ChangedChild): string {
  const from = JSON.stringify(toStepLabel(step));
  return `The child ${JSON.stringify(childKey)} was submitted with another payload before the ${describeStep(step)} was undone and ran again. It keeps that payload, because starting it over could repeat work that was not undone. To submit it as a new task, run "reeve tasks retry ${parent}" with --from ${from} or with --fresh.`;
}

/** The keys of the children that have an `undo` and belong to the current run. */
export function listUndoableChildKeys(entries: readonly JournalEntry[]): readonly string[] {
  return entries.flatMap((entry) => {
    const childKey = entry.undoable === true ? parseChildEntryName(entry.name) : undefined;
    return childKey === undefined ? [] : toRunKey(childKey, entry);
  });
}

/** The key under which a child with this entry is submitted. Each manual retry after its undo gets a new child. */
export function toRunKey(childKey: string, { generation = 0 }: JournalEntry): string {
  return generation === 0 ? childKey : `${childKey} (run ${generation + 1})`;
}

/** Names a step, or the child that an entry stands for, in a message. */
export function describeStep(name: string): string {
  const childKey = parseChildEntryName(name);
  return childKey === undefined ? `step ${JSON.stringify(name)}` : `child ${JSON.stringify(childKey)}`;
}

/** `resume`: record `entry`, and run the task again at `until`. */
export type UndoDecision =
  | { readonly kind: 'resume'; readonly entry: JournalEntry; readonly until: number }
  | { readonly kind: 'finish'; readonly failure: FinalFailure };

/** Whether the decisions of this file need the entry. They need no value of a step. */
export function concernsUndo(entry: JournalEntry): boolean {
  const { name, undoable } = entry;
  if (undoable === true || name === UNDOING_ENTRY || name === LEFTOVERS_ENTRY) return true;
  return parseUndoName(name) !== undefined || findFailedUndo(entry) !== undefined;
}

/** Returns how the task will end, if it is undoing its steps. */
export function findFinalFailure(entries: readonly JournalEntry[]): FinalFailure | undefined {
  return findUndoing(entries)?.value as FinalFailure | undefined;
}

/** The number of attempts to undo that have ended early. */
export function countUndoFailures(entries: readonly JournalEntry[]): number {
  return findUndoing(entries)?.failures ?? 0;
}

export function isLastUndoAttempt(entries: readonly JournalEntry[]): boolean {
  return countUndoFailures(entries) >= UNDO_RETRIES;
}

function findUndoing(entries: readonly JournalEntry[]): JournalEntry | undefined {
  return entries.find(({ name }) => name === UNDOING_ENTRY);
}

export function listUndoneSteps(entries: readonly JournalEntry[]): ReadonlySet<string> {
  return new Set(entries.flatMap(({ state, undoes }) => (state === 'succeeded' ? (undoes ?? []) : [])));
}

/**
 * The steps whose undo has not ended, in the order in which to undo them: the interrupted ones, and then the latest.
 *
 * @param toPosition where the current run has received an outcome, which a manual retry may have moved
 */
export function listStepsToUndo(
  entries: readonly JournalEntry[],
  toPosition = (order: number): number => order,
): readonly JournalEntry[] {
  const ended = new Set(entries.filter(({ state }) => state !== 'pending').map(({ name }) => name));
  // Results that are stored without a number precede all others.
  const toUnnumbered = ({ state }: JournalEntry) => (state === 'succeeded' ? 0 : Number.MAX_SAFE_INTEGER);
  const toPlace = (entry: JournalEntry) => (entry.order === undefined ? toUnnumbered(entry) : toPosition(entry.order));
  return entries
    .filter(({ name, undoable }) => undoable === true && !ended.has(toUndoName(name)))
    .sort((a, b) => toPlace(a) - toPlace(b) || a.startedAt - b.startedAt)
    .reverse();
}

/** Call it when an attempt has ended its task with `failure`. Returns undefined if there is nothing to undo. */
export function beginUndo(
  entries: readonly JournalEntry[],
  { failure, now }: { readonly failure: FinalFailure; readonly now: number },
): UndoDecision | undefined {
  if (listStepsToUndo(entries).length === 0) return undefined;
  // It is `failed`, so that a manual retry deletes it.
  const entry = { name: UNDOING_ENTRY, kind: 'step', state: 'failed', value: failure, startedAt: now } as const;
  return { kind: 'resume', entry, until: 0 };
}

/** Call it when an attempt to undo has ended, with `error` unless it was done. */
export function continueUndo(
  entries: readonly JournalEntry[],
  { error, now }: { readonly error: TaskError | undefined; readonly now: number },
): UndoDecision {
  const undoing = findUndoing(entries) as JournalEntry;
  const { failures = 0 } = undoing;
  const left = listStepsToUndo(entries);
  if (left.length > 0 && !isLastUndoAttempt(entries)) {
    const entry = { ...undoing, failures: failures + 1 };
    return { kind: 'resume', entry, until: Math.ceil(now + UNDO_BACKOFF_MS * 2 ** failures) };
  }
  const failed = entries.flatMap(({ name, state, error: reason }) => {
    const step = parseUndoName(name);
    return step !== undefined && state === 'failed' ? [{ step, reason }] : [];
  });
  const [first, ...others] = [...failed, ...left.map(({ name }) => ({ step: name, reason: error }))];
  const failure = undoing.value as FinalFailure;
  if (first === undefined) return { kind: 'finish', failure };
  const reason = first.reason === undefined ? '' : `: ${first.reason.message.slice(0, MESSAGE_CHARACTERS_MAX)}`;
  const lead = `${toClause(failure.error.message)}; the undo of ${describeStep(first.step)} did not complete${reason}`;
  const more = others.map(({ step }) => describeStep(step));
  const message = more.length === 0 ? lead : `${toClause(lead)}; nor did that of ${formatNames(more)}`;
  return { kind: 'finish', failure: { ...failure, error: { ...failure.error, message, undoFailed: true } } };
}
