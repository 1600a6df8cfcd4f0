/* Decides what the undo steps of a workflow get. */

import type { TaskId, TaskStatus } from '@reeve/tasks';
import { isConditionMet } from './condition.ts';
import { findDependencies, sortTopologically, withDefaultPayload } from './dependencies.ts';
import type { Item } from './items.ts';
import type { Scope } from './reference.ts';
import { type StepOutcome, toDiagnostics, toStepResult } from './steps/step-outcome.ts';
import { resolveParallel } from './steps/step-settings.ts';
import { orUndefined, type Step, StepError, type StepName, type Workflow } from './workflow.ts';

/** An undo step and the step that it undoes. */
export interface UndoPair {
  readonly name: StepName;
  readonly step: Step;
  readonly undoneName: StepName;
  readonly undone: Step;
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
  return orUndefined(() => resolveParallel(step.parallel === undefined ? undone : step, scope)) ?? 1;
}

/**
 * Returns the scope of an undo that runs before the workflow continues. The steps after the undone one count as skipped.
 *
 * @throws StepError if the undo references another step that has not finished
 */
export function toEarlyUndoScope(
  { name, undoneName }: UndoPair,
  { workflow, scope }: { workflow: Workflow; scope: Scope },
): Scope {
  const dependencies = findDependencies(workflow);
  const later = new Set([undoneName]);
  for (const step of sortTopologically(dependencies))
    if (dependencies.get(step)?.some((one) => later.has(one))) later.add(step);
  const steps = new Map(scope.steps);
  for (const step of (dependencies.get(name) ?? []).filter((one) => !steps.has(one))) {
    if (!later.has(step))
      throw new StepError({ code: 'reference_missing' }, `It references step ${step}, which has not finished.`);
    steps.set(step, { kind: 'skipped', why: 'stopped' });
  }
  return { ...scope, steps };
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
