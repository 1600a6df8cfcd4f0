import { isSettledChild, type Tags, type TaskId, type TaskSpec, type TaskStatus } from '@reeve/tasks';
import { findDependencies, sortTopologically } from './dependencies.ts';
import { parseRun } from './schema.ts';
import { chooseTagNames, readStepTags, taskKey } from './step-task.ts';
import { isWaitStep } from './wait-step.ts';
import {
  type AnyStep,
  isCleanupStep,
  type StepName,
  type Workflow,
  WorkflowError,
  type WorkflowRun,
} from './workflow.ts';

/** A task that a workflow has submitted, in any run. */
export interface SubmittedStep {
  readonly taskId: TaskId;
  readonly tags: Tags | undefined;
  /** Increases with each submit. */
  readonly order: number;
  readonly status: TaskStatus | undefined;
}

export interface PassedCleanUps {
  /** The clean-up steps that have begun, in dependency order. A retry cannot tell which steps they have reversed. */
  readonly steps: readonly StepName[];
  /** The unsuccessful tasks whose progress a retry keeps. They may have clean-up steps of their own. */
  readonly resumed: readonly TaskId[];
}

/**
 * Finds the hand-written clean-ups that the retry of a finished workflow would pass.
 *
 * @param isDiscarded whether a fresh retry has discarded the task with this key
 */
export function findPassedCleanUps(
  workflow: Workflow,
  children: readonly SubmittedStep[],
  isDiscarded: (taskId: TaskId, key: string) => boolean,
): PassedCleanUps {
  const tagNames = chooseTagNames(workflow);
  const begun = new Set<StepName>();
  const latest = new Map<string, SubmittedStep>();
  for (const child of children.toSorted((a, b) => a.order - b.order)) {
    const { step, item } = readStepTags(child.tags ?? {}, tagNames);
    if (step === undefined || isDiscarded(child.taskId, taskKey(step, item))) continue;
    latest.set(taskKey(step, item), child);
    if (child.status?.attempts === 0) continue;
    begun.add(step);
    const undoes = workflow.steps[step]?.undoes;
    if (undoes !== undefined) latest.delete(taskKey(undoes, item));
  }
  return {
    steps: listHandWritten(workflow).filter((name) => begun.has(name)),
    resumed: [...latest.values()].flatMap(({ taskId, status }) => (status && !isSettledChild(status) ? taskId : [])),
  };
}

/** Returns the undo step that has begun to undo this task of the workflow, if any. */
export function findUndoOfTask(
  workflow: Workflow,
  children: readonly SubmittedStep[],
  taskId: TaskId,
): StepName | undefined {
  const tagNames = chooseTagNames(workflow);
  const tasks = children.map((child) => ({ ...child, ...readStepTags(child.tags ?? {}, tagNames) }));
  const task = tasks.find((child) => child.taskId === taskId);
  if (task?.step === undefined) return undefined;
  const undoes = ({ step = '', item }: (typeof tasks)[number]) =>
    workflow.steps[step]?.undoes === task.step && item === task.item;
  return tasks.find((undo) => undoes(undo) && undo.order > task.order && undo.status?.attempts !== 0)?.step;
}

/** A clean-up may begin with a wait, such as the approval of a refund. The step after that wait does the work. */
function listHandWritten(workflow: Workflow): readonly StepName[] {
  const dependencies = findDependencies(workflow);
  const [names, waits] = [[] as StepName[], new Set<StepName>()];
  for (const name of sortTopologically(dependencies)) {
    const step = workflow.steps[name] as AnyStep;
    const isCleanUp = isCleanupStep(step) || dependencies.get(name)?.some((other) => waits.has(other));
    if (!isCleanUp || step.undoes !== undefined) continue;
    if (isWaitStep(step)) waits.add(name);
    else names.push(name);
  }
  return names;
}

/** Returns the run in the payload of a stored workflow or fan-out, or undefined if no worker could run it. */
export function readStoredRun(work: TaskSpec['work']): WorkflowRun | undefined {
  try {
    return parseRun(work.kind === 'handler' ? work.payload : undefined);
  } catch (error) {
    if (error instanceof WorkflowError) return undefined;
    throw error;
  }
}
