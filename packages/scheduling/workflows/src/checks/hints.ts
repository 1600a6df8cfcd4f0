/* Describes valid workflows that probably do not do what their author means. */

import { listRequired } from '../steps/step-needs.ts';
import { StepRules } from '../steps/step-rules.ts';
import { splitPayload } from '../task-template.ts';
import { hasBranching, isCleanupStep, type StepName, type Workflow } from '../workflow.ts';
import { listStoppedSteps } from './dead-steps.ts';

export interface Hint {
  readonly code: 'REEVE_STEP_NEVER_RUNS' | 'REEVE_WORKFLOW_BRANCH';
  readonly message: string;
}

/** Takes the result of `checkWorkflow`. Includes its nested workflows. */
export function listHints(workflow: Workflow): readonly Hint[] {
  const branches = hasBranching(workflow) ? listUnjoinedFallbacks(workflow) : [];
  const nested = Object.entries(workflow.steps).flatMap(([name, { task = {} }]) => {
    const { nested: inner } = splitPayload(task);
    const hints = inner === undefined ? [] : listHints(inner as Workflow);
    return hints.map(({ code, message }) => ({ code, message: `Step ${name}: ${message}` }));
  });
  return [
    ...listStoppedSteps(workflow).map((message) => ({ code: 'REEVE_STEP_NEVER_RUNS', message }) as const),
    ...branches.map((message) => ({ code: 'REEVE_WORKFLOW_BRANCH', message }) as const),
    ...nested,
  ];
}

function listUnjoinedFallbacks(workflow: Workflow): readonly string[] {
  const rules = new StepRules(workflow);
  const ordinary = Object.entries(workflow.steps).filter(([, step]) => !isCleanupStep(step));
  const followed = new Set(ordinary.flatMap(([name]) => rules.dependencies.get(name) ?? []));
  const isUnjoined = (fallback: StepName | undefined) => fallback !== undefined && !followed.has(fallback);
  return ordinary.flatMap(([name, step]) => {
    const needed = listRequired(step, workflow);
    const replaced = needed.find((other) => other !== step.fallbackFor && isUnjoined(rules.findFallback(other)));
    if (replaced !== undefined) {
      const fallback = rules.findFallback(replaced);
      return `Step ${name} is skipped when ${fallback} replaces ${replaced}. To run it in both cases, give it "afterAny: [${replaced}, ${fallback}]".`;
    }
    const isFatalHandler = (other: StepName) =>
      /^(failed|unsuccessful)$/.test(workflow.steps[other]?.run ?? '') &&
      rules.dependencies.get(other)?.every((one) => step.afterAny?.includes(one) && !rules.mayFail(one));
    const handler = step.afterAny?.find(isFatalHandler);
    if (handler === undefined) return [];
    return `Step ${name} never follows ${handler}, because the failure that starts ${handler} fails the workflow. To continue instead, give ${handler} "fallbackFor" in place of "after" and "run".`;
  });
}
