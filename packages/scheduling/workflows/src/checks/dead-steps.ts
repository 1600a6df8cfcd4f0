/* Finds the steps that no outcomes of the other steps can start. */

import { BRANCHING_VERSION } from '@reeve/tasks';
import { sortTopologically } from '../dependencies.ts';
import { listRequired } from '../steps/step-needs.ts';
import { StepRules } from '../steps/step-rules.ts';
import {
  type AnyStep,
  hasBranching,
  invalidWorkflow,
  isCleanupStep,
  type StepName,
  type Workflow,
} from '../workflow.ts';
import { findExclusiveSteps } from './exclusive-steps.ts';

/** What must hold for a step to run. */
interface Requirements {
  /** The steps that must not have failed, or have been blocked by a failure. */
  readonly intact: ReadonlySet<StepName>;
  /** The steps with `run: failed` or `run: unsuccessful` that must have been triggered. */
  readonly handlers: ReadonlySet<StepName>;
}

/** Rejects a step that needs two things of which at most one can happen. @throws WorkflowError */
export function checkDeadSteps(workflow: Workflow): void {
  const rules = new StepRules(workflow);
  for (const [name, { intact, handlers }] of findRequirements(workflow, rules)) {
    for (const handler of handlers) {
      const handled = rules.dependencies.get(handler) ?? [];
      if (!handled.every((other) => intact.has(other))) continue;
      const version = hasBranching(workflow) ? '' : `set "version: ${BRANCHING_VERSION}", `;
      throw invalidWorkflow(
        `Step ${name} can never run: it needs ${handled.join(' and ').slice(0, 200)} to succeed, but it also waits for ${handler}, which runs only after a failure there. To continue after that failure, ${version}give ${handler} "fallbackFor" and ${name} "afterAny". Otherwise add "run: finished" to step ${name}, or remove one of these dependencies.`,
      );
    }
  }
  const exclusive = hasBranching(workflow) ? findExclusiveSteps(workflow, rules) : undefined;
  if (exclusive === undefined) return;
  const { name, branches } = exclusive;
  throw invalidWorkflow(
    branches.includes(name)
      ? `Step ${name} can never run: its condition contradicts that of step ${branches[0]}. Correct one of them.`
      : `Step ${name} can never run: it needs both ${branches.join(' and ')}, which exclude each other. To join branches, list their last steps in "afterAny", and give references to them a "default".`,
  );
}

/** Describes each step that waits for a failure although that failure stops it. */
export function listStoppedSteps(workflow: Workflow): readonly string[] {
  if (workflow.onFailure === 'continue') return [];
  const rules = new StepRules(workflow);
  const isFatal = (handler: StepName) => !rules.dependencies.get(handler)?.some((other) => rules.mayFail(other));
  return [...findRequirements(workflow, rules)].flatMap(([name, { handlers }]) => {
    const handler = [...handlers].find(isFatal);
    if (handler === undefined || handlers.has(name)) return [];
    return `Step ${name} can never run: it waits for ${handler}, which runs only after a failure, and a failure stops the workflow. Set "onFailure: continue", or give step ${name} a "run" option.`;
  });
}

function findRequirements(workflow: Workflow, rules: StepRules): ReadonlyMap<StepName, Requirements> {
  const found = new Map<StepName, Requirements>();
  const handlesFailure = ({ run }: AnyStep) => run === 'failed' || run === 'unsuccessful';
  if (!Object.values(workflow.steps).some(handlesFailure)) return found;
  for (const name of sortTopologically(rules.dependencies)) {
    const step = workflow.steps[name] as AnyStep;
    const [intact, handlers] = [new Set<StepName>(), new Set(handlesFailure(step) ? [name] : [])];
    const dependencies = isCleanupStep(step) ? [] : (rules.dependencies.get(name) ?? []);
    for (const other of dependencies) {
      // An earlier dependency already requires `other`, and has added the requirements of `other` too.
      if (intact.has(other)) continue;
      if (!rules.mayFail(other)) intact.add(other);
      for (const one of found.get(other)?.intact ?? []) intact.add(one);
    }
    const required = hasBranching(workflow) && dependencies.length > 0 ? listRequired(step, workflow) : dependencies;
    for (const other of required) for (const one of found.get(other)?.handlers ?? []) handlers.add(one);
    found.set(name, { intact, handlers });
  }
  return found;
}
