/* The work of earlier runs that no undo step will reverse, because a retry has started its step over. */

import { type ChildLink, type FamilyRecord, readSubmitRun } from '@reeve/tasks';
import { findDependencies, sortTopologically } from './dependencies.ts';
import { findStepStates } from './step-states.ts';
import { readKeyStep } from './step-task.ts';
import { listUndoPairs, type UndoPair } from './undo.ts';
import type { StepName, Workflow } from './workflow.ts';

const NAMED_MAX = 10;

/** Lists the steps that a retry has started over without their undo, and that have not succeeded since. */
export function listLeftovers(workflow: Workflow, record: FamilyRecord): readonly StepName[] {
  const isOpen = (name: StepName) => {
    const leftover = record.list('leftover', name).at(-1);
    return leftover !== undefined && (findLastSuccess(name, record) ?? leftover.run - 1) < leftover.run;
  };
  return listUndoneSteps(workflow, ({ undoneName }) => isOpen(undoneName));
}

/** Lists the steps that have succeeded, and whose undo step has not been due since. A failed run leaves none. */
export function listStepsInPlace(workflow: Workflow, record: FamilyRecord): readonly StepName[] {
  const lastSubmits = new Map<StepName, number>();
  for (const entry of record.entries) {
    if (entry.kind !== 'child') continue;
    const [step, run] = [readKeyStep(entry.key), readSubmitRun(entry)];
    lastSubmits.set(step, Math.max(run, lastSubmits.get(step) ?? run));
  }
  return listUndoneSteps(workflow, ({ name, undoneName }) => {
    const succeededIn = findLastSuccess(undoneName, record);
    if (succeededIn === undefined || !lastSubmits.has(undoneName)) return false;
    // The retry that has reset the step has decided about this work, perhaps under another undo step.
    if (record.list('reset', undoneName).some(({ run }) => run > succeededIn)) return false;
    const wasDue = record.list('end', name).some(({ run, state }) => run >= succeededIn && state !== 'not_needed');
    return !wasDue && (lastSubmits.get(name) ?? succeededIn - 1) < succeededIn;
  });
}

export interface RestartCauses {
  /** As the last run has left it. */
  readonly record: FamilyRecord;
  readonly resetSteps: readonly StepName[];
  /** Whether an operator has retried a task by its id since the workflow last read it. */
  readonly isRetried: (link: ChildLink) => boolean;
}

/** Lists the steps whose earlier tasks a retry with this definition keeps. */
export function listContinuedSteps(workflow: Workflow, causes: RestartCauses): readonly StepName[] {
  const record = causes.record.toRetried();
  const [before, after] = [findStepStates(workflow, record), findStepStates(workflow, record, causes.isRetried)];
  const dependencies = findDependencies(workflow);
  const restarted = new Set(causes.resetSteps);
  for (const name of sortTopologically(dependencies)) {
    const followsRetryById = before.get(name)?.isReached === true && after.get(name)?.isReached === false;
    if (followsRetryById || dependencies.get(name)?.some((other) => restarted.has(other))) restarted.add(name);
  }
  return [...dependencies.keys()].filter((name) => !restarted.has(name));
}

export function formatLeftovers(names: readonly StepName[]): string {
  const more = names.length > NAMED_MAX ? ` and ${names.length - NAMED_MAX} more` : '';
  return `${names.length === 1 ? 'step' : 'steps'} ${names.slice(0, NAMED_MAX).join(', ')}${more}`;
}

/** In the order in which the steps run. */
function listUndoneSteps(workflow: Workflow, matches: (pair: UndoPair) => boolean): readonly StepName[] {
  return listUndoPairs(workflow)
    .filter(matches)
    .map(({ undoneName }) => undoneName)
    .toReversed();
}

function findLastSuccess(name: StepName, record: FamilyRecord): number | undefined {
  return record.list('end', name).findLast(({ state }) => state === 'succeeded')?.run;
}
