import type { ChildLink, FamilyEntry, FamilyRecord, Tags, TaskId } from '@reeve/tasks';
import { findDependencies } from './dependencies.ts';
import { StepRules } from './step-rules.ts';
import { ANY_RUN } from './step-runs.ts';
import { findStepStates, type StepState } from './step-states.ts';
import { chooseTagNames, readStepTags, type TagNames } from './step-task.ts';
import { isSignalStep, isWaitStep } from './wait-step.ts';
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

/** A step whose earlier work a retry keeps, although it may rest on the old outcome of a step that runs again. */
export interface KeptStep {
  readonly name: StepName;
  readonly kind: 'step' | 'signal';
  /** The first step before it that runs again. */
  readonly after: StepName;
  /** Whether it has succeeded. Otherwise the retry resumes or reuses some of its tasks. */
  readonly stands: boolean;
  readonly tasks: readonly ChildLink[];
}

interface KeptStepsOptions {
  readonly record: FamilyRecord;
  /** For a nested workflow that resumes: a step before it that runs again, and so precedes all its steps. */
  readonly outer: StepName | undefined;
  readonly hasSucceeded: (link: ChildLink) => boolean;
}

/** @param states as the retry finds them in the record */
export function findKeptSteps(
  workflow: Workflow,
  states: ReadonlyMap<StepName, StepState>,
  options: KeptStepsOptions,
): readonly KeptStep[] {
  const { outer, hasSucceeded } = options;
  const dependencies = findDependencies(workflow);
  const reused = findReusedSteps(workflow, states, options);
  // Finds the steps whose fallback has succeeded, from the tasks and not the record, which misses a fallback that an
  // operator has retried by its id. Such a step stays failed and does not run again.
  const replaced = new Set<StepName>();
  for (const [name, { tasks }] of [...states].toReversed()) {
    const { fallbackFor } = workflow.steps[name] as AnyStep;
    const isDone = replaced.has(name) || (tasks.length > 0 && tasks.every(hasSucceeded));
    if (fallbackFor !== undefined && isDone) replaced.add(fallbackFor);
  }
  /** The first step before each one that runs again, or else the step itself if it does. */
  const causes = new Map<StepName, StepName>();
  const [cleanUps, kept] = [new Set<StepName>(), [] as KeptStep[]];
  for (const [name, { end, stands, tasks }] of states) {
    const step = workflow.steps[name] as AnyStep;
    if ((end !== undefined && outer === undefined) || step.undoes !== undefined) continue;
    const before = dependencies.get(name) ?? [];
    const [after = outer] = before.flatMap((other) => causes.get(other) ?? []);
    if (isCleanupStep(step) || before.some((other) => cleanUps.has(other))) {
      cleanUps.add(name);
      continue;
    }
    if (after !== undefined || !(stands || replaced.has(name) || reused.has(name))) causes.set(name, after ?? name);
    const kind = isSignalStep(step) ? 'signal' : 'step';
    const isSleep = isWaitStep(step) && kind !== 'signal';
    if (after !== undefined && !isSleep && (stands || tasks.length > 0))
      kept.push({ name, kind, after, stands, tasks });
  }
  return kept;
}

/**
 * Finds the steps of a migrated run that a retry does not run again. Its record has no `end` entries, so a step counts
 * if all of its tasks have succeeded, or if it is a wait.
 */
function findReusedSteps(
  workflow: Workflow,
  states: ReadonlyMap<StepName, StepState>,
  { record, hasSucceeded }: KeptStepsOptions,
): ReadonlySet<StepName> {
  if (record.entries.some(({ kind }) => kind === 'end')) return new Set();
  const isReused = (name: StepName, { tasks, sinceRun }: StepState) =>
    sinceRun === ANY_RUN &&
    (tasks.length > 0 ? tasks.every(hasSucceeded) : isWaitStep(workflow.steps[name] as AnyStep));
  return new Set([...states].flatMap(([name, state]) => (isReused(name, state) ? name : [])));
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
