/* The work of earlier runs that no undo step will reverse, because a retry has started its step over. */

import { type FamilyRecord, formatNames } from '@reeve/tasks';
import { findDependencies, sortTopologically } from './dependencies.ts';
import type { StepName, Workflow } from './workflow.ts';

/** Lists the steps that a retry has started over without their undo, and that have not succeeded since. */
export function listLeftovers(workflow: Workflow, record: FamilyRecord): readonly StepName[] {
  const isOpen = (name: StepName) => {
    const leftover = record.list('leftover', name).at(-1);
    return leftover !== undefined && (findLastSuccess(name, record) ?? leftover.run - 1) < leftover.run;
  };
  return [...sortTopologically(findDependencies(workflow))].filter(isOpen);
}

/** Lists the steps that match, and all steps after them. */
export function listStepsFrom(workflow: Workflow, matches: (name: StepName) => boolean): ReadonlySet<StepName> {
  const dependencies = findDependencies(workflow);
  const names = new Set<StepName>();
  for (const name of sortTopologically(dependencies))
    if (matches(name) || dependencies.get(name)?.some((other) => names.has(other))) names.add(name);
  return names;
}

export function formatLeftovers(names: readonly StepName[]): string {
  return `${names.length === 1 ? 'step' : 'steps'} ${formatNames(names)}`;
}

function findLastSuccess(name: StepName, record: FamilyRecord): number | undefined {
  return record.list('end', name).findLast(({ state }) => state === 'succeeded')?.run;
}
