/** Decides when a durable task undoes its steps, and when it is done with that. */

import { formatNames } from '@reeve/base';
import type { Cut, JournalEntry, TaskError, TaskId } from '@reeve/tasks';
import { cutText } from '@reeve/tasks';
import {
  describeStep,
  ORDER_PREFIX,
  parseUndoName,
  toClause,
  toStepLabel,
  toUndoName,
  UNDOING_ENTRY,
} from '@reeve/tasks/journal';
import { applyCut } from './apply-cut.ts';
import { readCalls } from './journal-calls.ts';
import { planUndo } from './plan-undo.ts';
import { COMMITS_ENTRY } from './records.ts';

/** An attempt to undo that ends early, for example by a crash, is repeated this many times. */
const UNDO_RETRIES = 3;
const UNDO_BACKOFF_MS = 1_000;
const MESSAGE_CHARACTERS_MAX = 500;
const FAILED_UNDO_PREFIX = `${ORDER_PREFIX}of the failed undo in `;

/** The value of `UNDOING_ENTRY`: the failure or cancellation that ends a task once its steps are undone. */
export interface FinalFailure {
  readonly error: TaskError;
  readonly tryAfterMs?: number | undefined;
  readonly holdKey?: string | undefined;
  /** Whether the task was cancelled by then. A later cancellation does not change its outcome. */
  readonly isCancelled: boolean;
  /** The first step of its hand-written clean-up that had not succeeded. */
  readonly incompleteStep?: Pick<JournalEntry, 'name' | 'error'> | undefined;
  /** Set if this run of a manual retry only completes the undos that have begun, and then continues. */
  readonly retryRun?: number;
}

/** A child without an `undo` whose failure the handler has awaited, and whose error has `undoFailed`. */
export interface FailedUndo {
  readonly taskId: TaskId;
  readonly childKey: string;
}

/** `resume`: record `entry`, and run the task again at `until`. */
type UndoDecision =
  | { readonly kind: 'resume'; readonly entry: JournalEntry; readonly until: number }
  | { readonly kind: 'finish'; readonly failure: FinalFailure };

/** The name of the entry whose value is a `FailedUndo`. It has succeeded if the child has been retried since. */
export function toFailedUndoName(child: TaskId): string {
  return FAILED_UNDO_PREFIX + child;
}

export function findFailedUndo({ name, state, value }: JournalEntry): FailedUndo | undefined {
  return state === 'failed' && name.startsWith(FAILED_UNDO_PREFIX) ? (value as FailedUndo) : undefined;
}

/** Adds the failed undos of the awaited children to the error that ends a task. */
export function withFailedUndos(error: TaskError, entries: readonly JournalEntry[]): TaskError {
  const children = entries
    .flatMap((entry) => findFailedUndo(entry) ?? [])
    .map(({ childKey, taskId }) => `child ${JSON.stringify(childKey)} (task ${taskId})`);
  if (children.length === 0) return error;
  const message = `${toClause(error.message)}; an undo in ${formatNames(children)} has failed or not run`;
  return { ...error, message, undoFailed: true };
}

/** Whether the decisions of this file need the entry. They need no value of a step. */
export function concernsUndo(entry: JournalEntry): boolean {
  const { name, undoable } = entry;
  if (undoable === true || name === UNDOING_ENTRY || name === COMMITS_ENTRY) return true;
  return parseUndoName(name) !== undefined || findFailedUndo(entry) !== undefined;
}

/** Returns how the task will end, if it is undoing its steps. */
export function findFinalFailure(entries: readonly JournalEntry[]): FinalFailure | undefined {
  return entries.find(({ name }) => name === UNDOING_ENTRY)?.value as FinalFailure | undefined;
}

/** The steps and children whose undo has not ended, in the order in which to undo them. */
export function listEntriesToUndo(entries: readonly JournalEntry[]): readonly JournalEntry[] {
  const ended = new Set(entries.flatMap(({ name, state }) => (state === 'pending' ? [] : name)));
  const open = entries.filter(({ name, undoable }) => undoable === true && !ended.has(toUndoName(name)));
  const byLabel = new Map(open.map((entry) => [toStepLabel(entry.name), entry]));
  const isRetry = findFinalFailure(entries)?.retryRun !== undefined;
  return planUndo(readCalls(entries)).flatMap(({ name, undo }) =>
    isRetry && undo !== 'begun' ? [] : (byLabel.get(name) ?? []),
  );
}

/** Call it when an attempt has ended its task with `failure`. Returns undefined if there is nothing to undo or report. */
export function beginUndo(
  entries: readonly JournalEntry[],
  { failure, now }: { readonly failure: FinalFailure; readonly now: number },
): UndoDecision | undefined {
  if (listEntriesToUndo(entries).length === 0 && !entries.some(isFailedUndo)) return undefined;
  return { kind: 'resume', entry: toUndoingEntry(failure, now), until: 0 };
}

/** Call it when an attempt to undo has ended, with `error` unless it was done. */
export function continueUndo(
  entries: readonly JournalEntry[],
  { error, now }: { readonly error: TaskError | undefined; readonly now: number },
): UndoDecision {
  const undoing = entries.find(({ name }) => name === UNDOING_ENTRY) as JournalEntry;
  const { failures = 0 } = undoing;
  const failure = undoing.value as FinalFailure;
  const left = listEntriesToUndo(entries);
  if (left.length > 0 && failures < UNDO_RETRIES) {
    const entry = { ...undoing, failures: failures + 1 };
    return { kind: 'resume', entry, until: Math.ceil(now + UNDO_BACKOFF_MS * 2 ** failures) };
  }
  if (failure.retryRun !== undefined && !entries.some(isOpenUndo)) return { kind: 'resume', entry: undoing, until: 0 };
  const failed = entries
    .filter(isFailedUndo)
    .map(({ name, error: reason }) => ({ step: parseUndoName(name) ?? name, reason }));
  const [first, ...others] = [...failed, ...left.map(({ name }) => ({ step: name, reason: error }))];
  if (first === undefined) return { kind: 'finish', failure };
  const reason = first.reason === undefined ? '' : `: ${cutText(first.reason.message, MESSAGE_CHARACTERS_MAX)}`;
  const lead = `${toClause(failure.error.message)}; the undo of ${describeStep(first.step)} did not complete${reason}`;
  const more = others.map(({ step }) => describeStep(step));
  const message = more.length === 0 ? lead : `${toClause(lead)}; nor did that of ${formatNames(more)}`;
  return { kind: 'finish', failure: { ...failure, error: { ...failure.error, message, undoFailed: true } } };
}

/** Applies the cuts of the retries since the journal was last loaded. Returns undefined if undos have to complete first. */
export function applyCuts(entries: readonly JournalEntry[], cuts: readonly Cut[]): readonly JournalEntry[] | undefined {
  return entries.some(isOpenUndo) && !cuts.some(({ force }) => force) ? undefined : cuts.reduce(applyCut, entries);
}

/** Returns the journal with which a run completes the undos that have begun. An unchanged entry keeps its identity. */
export function reopenUndos(entries: readonly JournalEntry[], retryRun: number): readonly JournalEntry[] {
  const last = findFinalFailure(entries);
  if (last?.retryRun === retryRun) return entries;
  const reopen = ({ failures: _, error: __, order: ___, finishedAt: ____, wakeAt: _____, ...undo }: JournalEntry) =>
    ({ ...undo, state: 'pending' }) as const;
  const error = { code: 'step_failed', message: 'The retry has not begun' };
  return [
    ...entries.filter(({ name }) => name !== UNDOING_ENTRY).map((entry) => (isOpenUndo(entry) ? reopen(entry) : entry)),
    toUndoingEntry({ error, isCancelled: false, retryRun }, entries.at(-1)?.startedAt ?? 0),
  ];
}

function toUndoingEntry(failure: FinalFailure, startedAt: number): JournalEntry {
  return { name: UNDOING_ENTRY, kind: 'step', state: 'failed', value: failure, startedAt };
}

function isOpenUndo({ undoes, state }: JournalEntry): boolean {
  return undoes !== undefined && state !== 'succeeded';
}

function isFailedUndo({ name, state }: JournalEntry): boolean {
  return state === 'failed' && parseUndoName(name) !== undefined;
}
