/* What a retry does about the work that is in place although it has an undo. */

import type { RequestOptions } from '@reeve/client';
import {
  type FamilyTarget,
  type FamilyTask,
  listRewinds,
  type Rewind,
  readFamilyOutlines,
  readStoredRecord,
  toFamily,
} from '@reeve/task-store';
import {
  type HandlerCall,
  hasUndoSteps,
  type TaskError,
  type TaskId,
  type TaskStatus,
  toChildEntryName,
  toClause,
} from '@reeve/tasks';
import { toStepLabel } from '@reeve/tasks/journal';
import type { Workflow } from '@reeve/workflows';
import type { UnreversedStep } from '../results/task-handle.ts';
import { type FoundUndo, readOpenUndos } from './read-open-undos.ts';

const LISTED_MAX = 100;
const NAMED_MAX = 10;

/** What the retry of a workflow or durable task changes. */
export interface WorkflowChanges {
  /** Set for a retry from a step or a release. */
  readonly rewind?: Rewind | undefined;
  /** Whether a durable task also repeats the failures that it has caught. */
  readonly repeatCaught?: boolean | undefined;
  /** The steps that start over. */
  readonly resetSteps?: readonly string[] | undefined;
  /** The one of them that the operator has named. */
  readonly from?: string | undefined;
  /** The corrected definition. */
  readonly workflow?: Workflow | undefined;
}

interface Retry extends WorkflowChanges {
  readonly root: FamilyTask;
  readonly fresh: boolean;
}

export interface RetryUndos {
  /** The undos that are due. */
  readonly open: readonly FoundUndo[];
  /** The work in place that the retry repeats or drops, also that of succeeded tasks. Any other is kept, undone first, or stops the retry. */
  readonly passed: readonly FoundUndo[];
  /** The part of `passed` that is left behind only if its handler takes another branch. */
  readonly keptIfReached: readonly FoundUndo[];
  /** The steps in place that this retry, or an earlier one, starts over. A run that fails has to name them. */
  readonly leftovers: readonly string[];
  /** For a workflow, those of earlier retries. */
  readonly earlier: readonly string[];
}

export const NO_UNDOS: RetryUndos = { open: [], passed: [], keptIfReached: [], leftovers: [], earlier: [] };

export async function findRetryUndos(target: FamilyTarget, retry: Retry, request: RequestOptions): Promise<RetryUndos> {
  const { root, fresh, from, rewind, resetSteps = [], workflow } = retry;
  const hasOwnUndos = hasUndoSteps(root.spec.work as HandlerCall);
  // A retry from a step that has ended before it started leaves the rewind to this one.
  const isRewindPending = root.retried?.from?.run === root.run && root.status?.attempts === 0;
  const isResumeOnly = !fresh && !rewind && !workflow && resetSteps.length === 0;
  const found = await readOpenUndos(target, root, { ...request, succeeded: isResumeOnly ? 'restarted' : 'all' });
  if (found.length === 0 && !hasOwnUndos) return NO_UNDOS;
  const { readKeyStep } = await import('@reeve/workflows');
  const { isRestarted, earlier = [] } = root.kind === 'workflow' ? await readWorkflow(target, retry, request) : {};
  const rewinds = rewind ? listRewinds(rewind) : [];
  const replaced = new Set(rewinds.flatMap(({ children }) => children));
  const startsOver = ({ taskId, step, undo, line, ...own }: FoundUndo) => {
    const [first] = line;
    if (fresh || isRewindPending || own.startsOver || line.some((link) => replaced.has(link.taskId))) return true;
    if (rewinds.some(({ task, discarded }) => task.taskId === taskId && discarded.includes(step))) return true;
    // The worker completes an undo step that has begun, and starts no task over that has an open undo inside.
    const outer = first && readKeyStep(first.key);
    if (outer !== undefined) return outer === from || (!own.isDue && isRestarted?.(outer) === true);
    return step === from || (undo === 'not_run' && isRestarted?.(step) === true);
  };
  // Any other retry of a durable task leaves it to the journal to keep them.
  const restarted = root.kind === 'workflow' || fresh ? found.filter(startsOver) : [];
  // Work inside a child is remembered under the step that has submitted the child.
  const toOwnStep = ({ step, line: [link] }: FoundUndo) =>
    link === undefined ? step : (root.kind === 'workflow' ? readKeyStep : toChildEntryName)(link.key);
  return {
    open: found.filter(({ isDue }) => isDue),
    passed: found.filter((one) => one.mayRunAgain || startsOver(one)),
    keptIfReached: found.filter((one) => one.isKeptIfReached && !startsOver(one)),
    leftovers: [...new Set([...earlier, ...restarted.map(toOwnStep)])],
    earlier,
  };
}

/** Reads the steps that the retry starts over or drops, and the leftovers of earlier retries, which a fresh one would discard. */
async function readWorkflow(
  target: FamilyTarget,
  { root, resetSteps = [], workflow }: Retry,
  request: RequestOptions,
): Promise<{ readonly isRestarted?: (step: string) => boolean; readonly earlier?: readonly string[] }> {
  const { listLeftovers, listStepsFrom, readStoredRun } = await import('@reeve/workflows');
  const stored = readStoredRun(root.spec.work)?.workflow;
  if (stored === undefined) return {};
  const { entries = [] } = (await readStoredRecord(target, root, request)) ?? {};
  const next = workflow ?? stored;
  const restarted = listStepsFrom(next, (name) => resetSteps.includes(name));
  return {
    isRestarted: (step) => restarted.has(step) || !Object.hasOwn(next.steps, step),
    earlier: listLeftovers(stored, toFamily(root, entries, undefined).record),
  };
}

/** Gives the steps the names that users know, once each. */
export function toUnreversedSteps(undos: readonly UnreversedStep[]): readonly UnreversedStep[] {
  const steps = undos.map(({ taskId, step }) => [`${taskId} ${step}`, { taskId, step: toStepLabel(step) }] as const);
  return [...new Map(steps).values()].slice(0, LISTED_MAX);
}

/** Adds the open undos of a lost task to its error. */
export async function withSkippedUndos(
  target: Pick<FamilyTarget, 'client' | 'layout'>,
  { taskId, status }: { readonly taskId: TaskId; readonly status: TaskStatus },
  request: RequestOptions,
): Promise<TaskStatus> {
  const [task] = await readFamilyOutlines(target, [taskId], request);
  if (status.error === undefined || task?.status?.finishedAt !== status.finishedAt) return status;
  return { ...status, error: nameOpenUndos(status.error, taskId, await readOpenUndos(target, task, request)) };
}

/** Completes the error with which a worker is about to end a task whose handler it cannot run. */
export async function toErrorWithSkippedUndos(
  target: Pick<FamilyTarget, 'client' | 'layout'>,
  { taskId, error }: { readonly taskId: TaskId; readonly error: TaskError },
  request: RequestOptions,
): Promise<TaskError> {
  const [task] = await readFamilyOutlines(target, [taskId], request);
  if (task === undefined) return error;
  const status: TaskStatus = { outcome: 'failed', error, attempts: 1, finishedAt: Date.now() };
  return nameOpenUndos(error, taskId, await readOpenUndos(target, { ...task, status }, request));
}

function nameOpenUndos(error: TaskError, taskId: TaskId, open: readonly FoundUndo[]): TaskError {
  if (open.length === 0) return error;
  const message = `${toClause(error.message)}; the work of ${formatSteps(taskId, toUnreversedSteps(open))} was not undone`;
  return { ...error, message, undoFailed: true };
}

/** Returns an empty string if no work is in place. */
export function describeNotUndone(root: TaskId, { passed, keptIfReached, earlier }: RetryUndos): string {
  const others = passed.filter((one) => !keptIfReached.includes(one));
  const left = toUnreversedSteps([...others, ...earlier.map((step) => ({ taskId: root, step }))]);
  const kept = toUnreversedSteps(keptIfReached);
  const sentences = [
    left.length > 0 &&
      `This retry does not undo the earlier work of ${formatSteps(root, left)}, and may repeat it. If it does, a later failure undoes only the new work. If the earlier work must not stay, reverse it yourself, but only once you know that the retry has not reused it.`,
    kept.length > 0 &&
      `The earlier work of ${formatSteps(root, kept)} is still in place. If the handler gets there again, a later failure undoes it, so do not reverse it yourself yet. If the handler takes another branch, it stays.`,
  ];
  return sentences.filter(Boolean).join(' ');
}

function formatSteps(root: TaskId, steps: readonly UnreversedStep[]): string {
  const names = steps.slice(0, NAMED_MAX).map(({ taskId, step }) => {
    const name = /^[\w-]{1,200}$/.test(step) ? step : JSON.stringify(step.slice(0, 200));
    return taskId === root ? name : `${name} of task ${taskId}`;
  });
  return `${steps.length === 1 ? 'step' : 'steps'} ${names.join(', ')}${steps.length > NAMED_MAX ? ' and more' : ''}`;
}
