import type { Tags } from '@reeve/tasks';
import { StepRules } from './step-rules.ts';
import { chooseTagNames, readStepTags, type TagNames } from './step-task.ts';
import { isCleanupStep, type StepName, type Workflow } from './workflow.ts';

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
