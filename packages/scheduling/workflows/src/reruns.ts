import type { FamilyEntry, FamilyRecord, Tags, TaskId } from '@reeve/tasks';
import { findDependencies } from './dependencies.ts';
import { StepRules } from './step-rules.ts';
import { findStepStates, type StepState } from './step-states.ts';
import { chooseTagNames, readStepTags, type TagNames } from './step-task.ts';
import { type AnyStep, isCleanupStep, type StepName, type Workflow } from './workflow.ts';

/**
 * Returns a test of whether a retry may run the succeeded task with these tags again. That can happen to every step that
 * is able to succeed although a task before it has failed, and to every step that can be undone.
 */
export function buildRerunTest(workflow: Workflow): (tags: Tags) => boolean {
  const { steps } = workflow;
  const rules = new StepRules(workflow);
  const dependencies = [...rules.dependencies];
  const listDependents = (name: StepName) =>
    dependencies.flatMap(([other, after]) => (after.includes(name) ? [other] : []));
  const names = new Set(
    Object.entries(steps).flatMap(([name, step]) => {
      if (isCleanupStep(step)) return [name];
      return step.failuresMax || rules.mayFail(name) ? listDependents(name) : [];
    }),
  );
  for (const name of names) for (const dependent of listDependents(name)) names.add(dependent);
  for (const { undoes } of Object.values(steps)) if (undoes !== undefined) names.add(undoes);
  return toTagTest(names, chooseTagNames(workflow));
}

/** Keeps no reference to the workflow, which may be large. */
function toTagTest(names: ReadonlySet<StepName>, tagNames: TagNames): (tags: Tags) => boolean {
  return (tags) => names.has(readStepTags(tags, tagNames).step ?? '');
}

/** Steps that a retry runs again, and the later steps that it keeps although they have built on the earlier outcomes. */
export interface KeptSteps {
  readonly rerun: readonly StepName[];
  readonly kept: readonly StepName[];
}

/** @param states as the retry finds them */
export function findKeptSteps(workflow: Workflow, states: ReadonlyMap<StepName, StepState>): KeptSteps | undefined {
  const dependencies = findDependencies(workflow);
  /** The first step before each one that runs again, or else the step itself if it does. */
  const causes = new Map<StepName, StepName>();
  const [cleanUps, rerun, kept] = [new Set<StepName>(), new Set<StepName>(), [] as StepName[]];
  for (const [name, { end, stands }] of states) {
    if (end !== undefined) continue;
    const before = dependencies.get(name) ?? [];
    const [cause] = before.flatMap((other) => causes.get(other) ?? []);
    if (isCleanupStep(workflow.steps[name] as AnyStep) || before.some((other) => cleanUps.has(other))) {
      cleanUps.add(name);
      continue;
    }
    if (cause !== undefined || !stands) causes.set(name, cause ?? name);
    if (cause === undefined || !stands) continue;
    rerun.add(cause);
    kept.push(name);
  }
  return kept.length === 0 ? undefined : { rerun: [...rerun], kept };
}

/**
 * Lists the tasks whose step or item the next retry may run again, because it has no task that this retry is certain to keep.
 *
 * @param entries of all runs, also of those that a fresh retry has discarded
 */
export function listOutdatedTasks(
  workflow: Workflow,
  { record, entries }: { readonly record: FamilyRecord; readonly entries: readonly FamilyEntry[] },
): readonly TaskId[] {
  const states = [...findStepStates(workflow, record.toRetried()).values()];
  const kept = new Set(states.flatMap(({ isReached, tasks }) => (isReached ? tasks.map(({ key }) => key) : [])));
  return entries.flatMap((entry) => (entry.kind === 'child' && !kept.has(entry.key) ? entry.taskId : []));
}
