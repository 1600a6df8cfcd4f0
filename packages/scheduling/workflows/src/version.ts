/* Decides the `version` of a definition that has none. A stored definition without one follows the rules of version 1. */

import { isRecord } from '@reeve/base';
import { BRANCHING_VERSION } from '@reeve/tasks';
import { findBranchingFeature } from './checks/check-branching.ts';
import { listMisplacedConcats } from './checks/check-concat.ts';
import { isItemCondition } from './condition.ts';
import { findDependencies, sortTopologically } from './dependencies.ts';
import { isReference } from './reference.ts';
import { findNeeds, listRequired } from './steps/step-needs.ts';
import { splitPayload } from './task-template.ts';
import {
  type AnyStep,
  hasBranching,
  invalidWorkflow,
  isCleanupStep,
  type StepName,
  type Workflow,
} from './workflow.ts';

export { WorkflowError } from './workflow.ts';

/** Gives a new definition version 3, unless it has a version. @throws WorkflowError if that would change its meaning */
export function withVersion(workflow: Workflow): Workflow {
  if (workflow.version !== undefined) return workflow;
  // With a key of version 3, it has no other meaning.
  const difference = Object.values(workflow.steps).some(findBranchingFeature) ? undefined : findDifference(workflow);
  if (difference === undefined) return { ...workflow, version: BRANCHING_VERSION };
  throw invalidWorkflow(`It requires "version" beside "steps". ${difference}`);
}

/** Like `withVersion`, for a definition that is not validated, and for its nested workflows. @throws WorkflowError */
export function withVersions(workflow: unknown): unknown {
  return isDefinition(workflow) ? mapNested(withVersion(workflow), withVersions) : workflow;
}

/** Gives definitions that run the same steps the same version, for a comparison. @throws if the definition is malformed */
export function toComparable(workflow: unknown): unknown {
  if (!isDefinition(workflow)) return workflow;
  const version = hasBranching(workflow) || findDifference(workflow) === undefined ? BRANCHING_VERSION : 1;
  return mapNested({ ...workflow, version }, toComparable);
}

/** Gives a corrected definition and its nested workflows the versions of the stored ones, unless they have their own. */
export function inheritVersions(corrected: unknown, stored: unknown): unknown {
  if (!isDefinition(corrected) || !isDefinition(stored)) return corrected;
  const workflow = { ...corrected, version: corrected.version ?? stored.version ?? 1 };
  return mapNested(workflow, (nested, name) =>
    inheritVersions(nested, splitPayload(stored.steps[name]?.task ?? {}).nested),
  );
}

function isDefinition(value: unknown): value is Workflow {
  const isStep = (step: unknown) => isRecord(step) && isRecord(step.task ?? {}) && isRecord(step.when ?? {});
  return isRecord(value) && isRecord(value.steps) && Object.values(value.steps).every(isStep);
}

function mapNested(workflow: Workflow, replace: (nested: object, name: StepName) => unknown): Workflow {
  const steps = Object.entries(workflow.steps).map(([name, step]) => {
    const { payload, nested } = splitPayload(step.task ?? {});
    if (nested === undefined) return [name, step];
    return [
      name,
      { ...step, task: { ...step.task, payload: { ...(payload as object), workflow: replace(nested, name) } } },
    ];
  });
  return { ...workflow, steps: Object.fromEntries(steps) };
}

/** Describes the first place in which versions 1 and 3 disagree. */
function findDifference(workflow: Workflow): string | undefined {
  const dependencies = findDependencies(workflow);
  const isConditional = (name: StepName) => {
    const when = workflow.steps[name]?.when;
    return when !== undefined && !isItemCondition(when);
  };
  /** The steps that version 1 skips if nothing has failed. It skips every step that depends on one of them too. */
  const unneeded = new Set<StepName>();
  for (const name of sortTopologically(dependencies)) {
    const step = workflow.steps[name] as AnyStep;
    if (step.run === 'failed' || step.run === 'unsuccessful') unneeded.add(name);
    if (isCleanupStep(step)) continue;
    const { after, results } = findNeeds(step, workflow);
    const skipped = [...after.map((one) => [one]), ...results].find((sources) =>
      sources.every((one) => isConditional(one) && !isSkippedWith(step, one, workflow)),
    );
    if (skipped !== undefined)
      return `If ${skipped[0]} is skipped, "version: 3" skips ${name} too, and "version: 1" starts it.`;
    const optional = dependencies.get(name)?.filter((one) => unneeded.has(one)) ?? [];
    const required = listRequired(step, workflow);
    const missed = optional.find((one) => !required.includes(one));
    if (missed !== undefined)
      return `If ${missed} is skipped, "version: 3" starts ${name}, and "version: 1" skips it too.`;
    if (optional.length > 0) unneeded.add(name);
  }
  const [concat] = listMisplacedConcats(workflow);
  return concat && `${concat} With "version: 1" it is plain data.`;
}

/** Whether the step's own condition is false whenever that of `other` is. */
function isSkippedWith({ when }: AnyStep, other: StepName, { steps }: Workflow): boolean {
  const asksForResult = when?.exists === true && isReference(when.value) && when.value.$from === other;
  return asksForResult || JSON.stringify(when) === JSON.stringify(steps[other]?.when);
}
