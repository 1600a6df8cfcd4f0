/* Decides what a failed workflow undoes, and what its retry runs again. */

import { mayHaveHadEffect, type TaskId, type TaskStatus } from '@reeve/tasks';
import { isConditionMet, listOperands } from './condition.ts';
import { findDependencies, listPaths, sortTopologically, withDefaultPayload } from './dependencies.ts';
import { hasFailedUndo } from './failed-undos.ts';
import type { Item } from './items.ts';
import { pathRoot, type Scope } from './reference.ts';
import { type StepOutcome, toDiagnostics, toStepResult } from './step-outcome.ts';
import { resolveParallel } from './step-settings.ts';
import { type Step, StepError, type StepName, type Workflow } from './workflow.ts';

/** An undo step and the step that it undoes. */
export interface UndoPair {
  readonly name: StepName;
  readonly step: Step;
  readonly undoneName: StepName;
  readonly undone: Step;
}

/** A task that a run of the workflow has submitted for a step or an item. */
export interface PastTask {
  readonly taskId: TaskId;
  readonly submittedIn: number;
  /** The run that its outcome belongs to. It is later than `submittedIn` if the task was retried under its id. */
  readonly run: number;
  /** Undefined while it is unfinished. */
  readonly status: TaskStatus | undefined;
  readonly wasRetried: boolean;
  /** Whether its runs before that retry are known to have had no effect. */
  readonly wasHarmless?: boolean | undefined;
}

/** The tasks of a step or item, and those that earlier runs have submitted to undo it. Both lists are newest first. */
export interface UndoHistory {
  readonly tasks: readonly PastTask[];
  readonly undos: readonly PastTask[];
  /**
   * If given, a failed undo no longer counts as incomplete when its step's condition, as corrected by a retry, rules it
   * out.
   */
  readonly pair?: UndoPair;
}

export interface UndoState {
  /** The earliest run whose task has not been undone. */
  readonly sinceRun: number;
  /** The latest task that has begun and has not been undone. */
  readonly standing: PastTask | undefined;
  /** An undo that has begun and has not succeeded. Until it does, the work is neither in place nor gone. */
  readonly incomplete: PastTask | undefined;
}

/** Lists the undo steps in the order in which they run: the reverse of the order of the steps that they undo. */
export function listUndoPairs(workflow: Workflow): readonly UndoPair[] {
  const pairs = new Map<StepName, UndoPair>();
  for (const [name, step] of Object.entries(workflow.steps)) {
    if (step.undoes === undefined) continue;
    const undone = workflow.steps[step.undoes] as Step;
    pairs.set(step.undoes, { name, step: withDefaultPayload(step), undoneName: step.undoes, undone });
  }
  if (pairs.size === 0) return [];
  return sortTopologically(findDependencies(workflow))
    .flatMap((name) => pairs.get(name) ?? [])
    .toReversed();
}

/**
 * Resolves how many items are undone at once. Falls back to 1 if `parallel` cannot be resolved, so that the undo still
 * runs.
 */
export function resolveUndoParallel({ step, undone }: UndoPair, scope: Scope): number {
  try {
    return resolveParallel(step.parallel === undefined ? undone : step, scope);
  } catch (error) {
    if (error instanceof StepError) return 1;
    throw error;
  }
}

export function findUndoState({ tasks, undos, pair }: UndoHistory): UndoState {
  const undo = undos.find(mayHaveBegun);
  const undoneIn = undo?.submittedIn ?? Number.NEGATIVE_INFINITY;
  // An operator may have retried the latest task by its id since it was undone.
  const current = tasks.filter(({ submittedIn, run }, at) => (at === 0 ? run : submittedIn) > undoneIn);
  const isCalledOff = pair !== undefined && undo?.status !== undefined && needsNoUndo(pair, tasks.find(mayHaveBegun));
  const isIncomplete = current.length === 0 && hasFailedUndo('undo', undo?.status) && !isCalledOff;
  return {
    sinceRun: Math.min(undoneIn + 1, ...current.map(({ submittedIn }) => submittedIn)),
    standing: current.find(mayHaveBegun),
    incomplete: isIncomplete ? undo : undefined,
  };
}

/**
 * Whether a task has only thrown, and the condition of its undo step excludes it. A retry asks before any step has run, so the
 * condition may read only that task. The undo of an effect is never called off, because its step runs again.
 */
function needsNoUndo(pair: UndoPair, task: PastTask | undefined): boolean {
  const { step, undoneName } = pair;
  if (step.when === undefined || task?.status === undefined) return false;
  if (mayHaveHadEffect({ ...task, run: task.wasRetried ? 1 : 0 })) return false;
  const isOwn = (path: string) => pathRoot(path) === undoneName || path.startsWith(`steps.${undoneName}.`);
  if (!listPaths(listOperands(step.when)).every(isOwn)) return false;
  try {
    const undone = { taskId: task.taskId, status: task.status, item: undefined };
    return buildUndoScope(pair, undone, { steps: new Map() }) === undefined;
  } catch (error) {
    if (error instanceof StepError) return false;
    throw error;
  }
}

/** Whether the task may have run. A manual retry resets the count of attempts, so a retried task always counts. */
export function mayHaveBegun({ status, wasRetried }: PastTask): boolean {
  return status === undefined || status.attempts > 0 || wasRetried;
}

interface UndoneTask {
  readonly taskId: TaskId;
  readonly status: TaskStatus;
  readonly item: Item | undefined;
}

/**
 * Returns the scope of the task that undoes this one, in which the undone step stands for this task alone. Returns undefined
 * if the condition of the undo step does not hold.
 *
 * @throws StepError
 */
export function buildUndoScope(pair: UndoPair, task: UndoneTask, workflowScope: Scope): Scope | undefined {
  const { step, undoneName, undone } = pair;
  const steps = new Map(workflowScope.steps).set(undoneName, toOutcome(undone, task));
  const scope = { ...workflowScope, steps, undone: undoneName, item: task.item?.value };
  return step.when === undefined || isConditionMet(step.when, scope) ? scope : undefined;
}

/** Whether the task has a result on which the condition of its undo step can decide. */
export function hasStepResult(step: Step, status: TaskStatus): boolean {
  if (status.outcome !== 'succeeded') return false;
  try {
    toStepResult(step, status.result);
    return true;
  } catch (error) {
    if (error instanceof StepError) return false;
    throw error;
  }
}

function toOutcome(step: Step, { taskId, status }: UndoneTask): StepOutcome {
  const diagnostics = toDiagnostics(step, taskId, status);
  if (status.outcome !== 'succeeded') return { kind: 'failed', started: true, diagnostics };
  try {
    return { kind: 'succeeded', ...toStepResult(step, status.result), diagnostics };
  } catch (error) {
    if (!(error instanceof StepError)) throw error;
    return { kind: 'failed', started: true, diagnostics: { ...diagnostics, error: error.message } };
  }
}
