/* What a retry owes to the undo steps of earlier runs, whatever becomes of the steps that they undo. */

import { type FamilyRecord, readSubmitRun, type StepFailure, type TaskId } from '@reeve/tasks';
import { ANY_RUN } from './step-runs.ts';
import { readKeyStep } from './step-task.ts';
import { listUndoPairs, type UndoPair } from './undo.ts';
import type { StepName, Workflow } from './workflow.ts';

/** The tasks of a step or item, and those that undo them. */
export interface UndoKeys {
  readonly key: string;
  readonly undoneKey: string;
  /**
   * Undos before this run are ignored. Only a reset of the undone step itself raises it, not one of a step before it.
   */
  readonly sinceRun: number;
}

/** Lists the items, or the step as a whole, for which an undo step has had tasks. */
export function listUndoKeys({ name, undoneName }: UndoPair, record: FamilyRecord): readonly UndoKeys[] {
  const sinceRun = readResetRun(undoneName, record);
  return [...record.keys]
    .filter((key) => readKeyStep(key) === name && record.listTasks(key, sinceRun).length > 0)
    .map((key) => ({ key, undoneKey: undoneName + key.slice(name.length), sinceRun }));
}

/** Lists the undos that earlier runs could not start, unless a run has kept the step or dealt with its undo since. */
export function listUnstartedUndos({ name, undoneName }: UndoPair, record: FamilyRecord): readonly StepFailure[] {
  const findEnd = (step: StepName, ...states: readonly string[]) =>
    record.list('end', step).findLast(({ state }) => states.includes(state))?.run ?? ANY_RUN;
  const sinceRun = Math.max(
    readResetRun(undoneName, record),
    findEnd(undoneName, 'succeeded'),
    findEnd(name, 'succeeded', 'condition') + 1,
  );
  return record.list('failure', name).filter(({ run }) => run >= sinceRun && run < record.run);
}

export interface CorrectionCheck {
  readonly stored: Workflow;
  readonly corrected: Workflow;
  /** As the last run has left it. */
  readonly record: FamilyRecord;
  readonly resetSteps: readonly StepName[];
  /** The step that the operator has named. */
  readonly from: StepName | undefined;
  /** Returns undefined for a task that has not begun, or is deleted. */
  readonly readUndo: (taskId: TaskId) => 'succeeded' | 'incomplete' | undefined;
  /** The steps whose task has an open undo inside. */
  readonly failedInside?: readonly StepName[];
}

/** Returns why a corrected definition cannot be used: it would lose track of what has been undone, or has yet to be. */
export function findUndoConflict(check: CorrectionCheck): string | undefined {
  const { stored, corrected, record, resetSteps, from, failedInside = [] } = check;
  for (const name of failedInside) {
    const isDropped = !Object.hasOwn(corrected.steps, name);
    if (name !== from && (isDropped || resetSteps.includes(name)))
      return `An undo in the step ${name} has failed or not run, and the corrected definition would abandon it. Keep that step unchanged. To give up the undo, add ${isDropped ? '--fresh' : `--from ${name}`}.`;
  }
  const has = ({ steps }: Workflow, { name, undoneName }: UndoPair) => steps[name]?.undoes === undoneName;
  for (const pair of listUndoPairs(stored)) {
    const { name, undoneName } = pair;
    const [isReset, isDropped] = [resetSteps.includes(undoneName), !Object.hasOwn(corrected.steps, undoneName)];
    if (undoneName === from || (has(corrected, pair) && !isReset)) continue;
    const states = readUndoStates(pair, check);
    const option = isDropped ? '--fresh' : `--from ${undoneName}`;
    if (states.has('incomplete'))
      return `The undo step ${name} has not succeeded, and the corrected definition would abandon it. Retry its task first, or keep the step ${undoneName} unchanged and its undo step. To give up the undo, add ${option}.`;
    if (states.has('succeeded') && !isReset && !isDropped)
      return `The step ${undoneName} was undone by ${name}, which the corrected definition does not have as its undo step. Keep that undo step under its name, or add ${option}.`;
  }
  const reused = listUndoPairs(corrected).find(
    (pair) => !has(stored, pair) && !resetSteps.includes(pair.undoneName) && listUndoKeys(pair, record).length > 0,
  );
  return (
    reused &&
    `The earlier tasks of the step ${reused.name} have not undone ${reused.undoneName}. Give the new undo step another name.`
  );
}

function readUndoStates(pair: UndoPair, { record, readUndo }: CorrectionCheck): ReadonlySet<string | undefined> {
  const findBegun = (key: string, sinceRun: number) =>
    record.listTasks(key, sinceRun).find(({ taskId }) => readUndo(taskId) !== undefined);
  const states = listUndoKeys(pair, record).map(({ key, undoneKey, sinceRun }) => {
    const undo = findBegun(key, sinceRun);
    const isRedone = undo !== undefined && (record.listTasks(undoneKey)[0]?.run ?? ANY_RUN) > readSubmitRun(undo);
    return isRedone ? 'succeeded' : undo && readUndo(undo.taskId);
  });
  const isOwed = listUnstartedUndos(pair, record.toRetried()).some(({ key, run }) => !findBegun(key, run));
  return new Set(isOwed ? [...states, 'incomplete'] : states);
}

function readResetRun(step: StepName, record: FamilyRecord): number {
  return record.list('reset', step).at(-1)?.run ?? ANY_RUN;
}
