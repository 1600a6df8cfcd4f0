/* Finds the steps that no outcomes of the other steps can start. */

import { findDependencies, sortTopologically } from './dependencies.ts';
import { splitPayload } from './task-template.ts';
import { type AnyStep, invalidWorkflow, isCleanupStep, type StepName, type Workflow } from './workflow.ts';

/** What must hold for a step to run. */
interface Requirements {
  /** The steps that must not have failed, or have been blocked by a failure. */
  readonly intact: ReadonlySet<StepName>;
  /** The steps with `run: failed` or `run: unsuccessful` that must have been needed. */
  readonly handlers: ReadonlySet<StepName>;
}

/** Rejects a step that needs both the success of some steps, and a step that handles their failure. @throws WorkflowError */
export function checkDeadSteps(workflow: Workflow): void {
  const dependencies = findDependencies(workflow);
  for (const [name, { intact, handlers }] of findRequirements(workflow)) {
    for (const handler of handlers) {
      const handled = dependencies.get(handler) ?? [];
      if (!handled.every((other) => intact.has(other))) continue;
      throw invalidWorkflow(
        `Step ${name} can never run: it needs ${handled.join(' and ').slice(0, 200)} to succeed, but it also waits for ${handler}, which runs only after a failure there. Add "run: finished" to step ${name}, or remove one of these dependencies.`,
      );
    }
  }
}

/** Describes each step, also of nested workflows, that waits for a failure although that failure stops it. */
export function listStoppedSteps(workflow: Workflow): readonly string[] {
  const stopped = workflow.onFailure === 'continue' ? [] : [...findRequirements(workflow)];
  const own = stopped.flatMap(([name, { handlers }]) => {
    const [handler] = handlers;
    if (handler === undefined || handlers.has(name)) return [];
    return `Step ${name} can never run: it waits for ${handler}, which runs only after a failure, and a failure stops the workflow. Set "onFailure: continue", or give step ${name} a "run" option.`;
  });
  const inner = Object.entries(workflow.steps).flatMap(([name, { task = {} }]) => {
    const { nested } = splitPayload(task);
    return nested === undefined ? [] : listStoppedSteps(nested as Workflow).map((text) => `Step ${name}: ${text}`);
  });
  return [...own, ...inner];
}

function findRequirements(workflow: Workflow): ReadonlyMap<StepName, Requirements> {
  const found = new Map<StepName, Requirements>();
  const handlesFailure = ({ run }: AnyStep) => run === 'failed' || run === 'unsuccessful';
  if (!Object.values(workflow.steps).some(handlesFailure)) return found;
  const dependencies = findDependencies(workflow);
  for (const name of sortTopologically(dependencies)) {
    const step = workflow.steps[name] as AnyStep;
    const [intact, handlers] = [new Set<StepName>(), new Set(handlesFailure(step) ? [name] : [])];
    for (const other of isCleanupStep(step) ? [] : (dependencies.get(name) ?? [])) {
      // What an earlier dependency needs, it has brought along.
      if (intact.has(other)) continue;
      intact.add(other);
      for (const one of found.get(other)?.intact ?? []) intact.add(one);
      for (const one of found.get(other)?.handlers ?? []) handlers.add(one);
    }
    found.set(name, { intact, handlers });
  }
  return found;
}
