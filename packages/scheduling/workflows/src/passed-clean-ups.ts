import { type FamilyRecord, readSubmitRun, type TaskId, type TaskSpec } from '@reeve/tasks';
import { findDependencies, sortTopologically } from './dependencies.ts';
import { parseRun } from './schema.ts';
import { readKeyStep } from './step-task.ts';
import { isWaitStep } from './wait-step.ts';
import {
  type AnyStep,
  isCleanupStep,
  type StepName,
  type Workflow,
  WorkflowError,
  type WorkflowRun,
} from './workflow.ts';

/** Whether a task exists, and has had an attempt or may still have one. */
type HasBegun = (taskId: TaskId) => boolean;

/**
 * Lists the hand-written clean-up steps that have begun, in dependency order. A retry cannot tell which steps they have
 * reversed.
 *
 * @param record as the retry finds it
 */
export function findPassedCleanUps(workflow: Workflow, record: FamilyRecord, hasBegun: HasBegun): readonly StepName[] {
  const begun = new Set<StepName>();
  for (const key of record.keys) {
    const step = readKeyStep(key);
    const links = record.listTasks(key, record.list('reset', step).at(-1)?.run);
    if (links.some(({ taskId, joined }) => !joined && hasBegun(taskId))) begun.add(step);
  }
  return listHandWritten(workflow).filter((name) => begun.has(name));
}

/** Returns the undo step that has begun to undo this task of the workflow, if any. */
export function findUndoOfTask(
  workflow: Workflow,
  record: FamilyRecord,
  { taskId, hasBegun }: { readonly taskId: TaskId; readonly hasBegun: HasBegun },
): StepName | undefined {
  const link = record.listLinksTo(taskId).find(({ joined }) => !joined);
  const [name] =
    Object.entries(workflow.steps).find(([, { undoes }]) => link && undoes === readKeyStep(link.key)) ?? [];
  if (link === undefined || name === undefined) return undefined;
  const undos = record.listTasks(link.key.replace(/^[^[]*/, name), readSubmitRun(link));
  return undos.some((undo) => hasBegun(undo.taskId)) ? name : undefined;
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
