import { isRecord } from '@reeve/base';
import { BRANCHING_VERSION } from '@reeve/tasks';
import { listTaskValues } from '../dependencies.ts';
import { isReference } from '../reference.ts';
import { listSources } from '../steps/step-needs.ts';
import { isDynamic } from '../task-template.ts';
import {
  type AnyStep,
  hasBranching,
  invalidWorkflow,
  isCleanupStep,
  type SignalStep,
  type SleepStep,
  type StepName,
  type Workflow,
} from '../workflow.ts';

/** Rejects the keys of version 3 in an earlier workflow. @throws WorkflowError */
export function checkVersion(workflow: Workflow): void {
  if (hasBranching(workflow)) return;
  for (const [name, step] of Object.entries(workflow.steps)) {
    const feature = findBranchingFeature(step);
    if (feature === undefined) continue;
    throw invalidWorkflow(
      `Step ${name.slice(0, 200)} has ${feature}, which requires "version: ${BRANCHING_VERSION}" beside "steps". In that version, a skipped step also skips the steps after it.`,
    );
  }
}

export function findBranchingFeature(step: AnyStep): string | undefined {
  const { when = {}, parallel, task: { on } = {} } = step;
  const key = (['afterAny', 'allowFailure', 'fallbackFor'] as const).find((one) => step[one] !== undefined);
  if (key !== undefined) return `"${key}"`;
  const operator = (['not', 'all', 'any'] as const).find((one) => when[one] !== undefined);
  if (operator !== undefined) return `"${operator}" in "when"`;
  const settings = { parallel, sleep: (step as SleepStep).sleep, timeout: (step as SignalStep).timeout };
  const [setting] = Object.entries(settings).find(([, value]) => isReference(value)) ?? [];
  if (setting !== undefined) return `a reference in "${setting}"`;
  return isRecord(on) && Object.values(on).some(isDynamic) ? 'a reference in "on"' : undefined;
}

/** Rejects joins and fallbacks that could not work. All steps that they name must exist. @throws WorkflowError */
export function checkBranching(workflow: Workflow): void {
  const fallbacks = new Map<StepName, StepName>();
  for (const [name, step] of Object.entries(workflow.steps)) {
    const { afterAny, fallbackFor, run } = step;
    if ((afterAny ?? fallbackFor) === undefined) continue;
    if (isCleanupStep(step)) {
      const key = afterAny === undefined ? 'fallbackFor' : 'afterAny';
      throw invalidWorkflow(`Step ${name} has both "${key}" and "run: ${run}". Remove one: each says when it runs.`);
    }
    checkSources(name, step, workflow);
    if (fallbackFor === undefined) continue;
    checkReplaced(name, fallbackFor, workflow);
    const other = fallbacks.get(fallbackFor);
    if (other !== undefined)
      throw invalidWorkflow(
        `Steps ${other} and ${name} are both the fallback for ${fallbackFor}. To try them in turn, give ${name} "fallbackFor: ${other}".`,
      );
    fallbacks.set(fallbackFor, name);
  }
}

function checkReplaced(name: StepName, replaced: StepName, { steps }: Workflow): void {
  const step = steps[replaced] as AnyStep;
  if (step.allowFailure === true)
    throw invalidWorkflow(
      `Step ${replaced} has both "allowFailure" and the fallback ${name}. Remove "allowFailure", or move it to ${name}.`,
    );
  if (isCleanupStep(step))
    throw invalidWorkflow(
      `Step ${name} is the fallback for the clean-up step ${replaced}, but would not run once the workflow has stopped. Give it "after: ${replaced}" and "run: failed" instead.`,
    );
}

/** A join or a fallback runs without the results of some dependencies, so its references must do without them too. */
function checkSources(name: StepName, step: AnyStep, workflow: Workflow): void {
  const { afterAny = [], fallbackFor } = step;
  for (const sources of listSources(listTaskValues(step), workflow)) {
    if (sources.every((source) => source === fallbackFor))
      throw invalidWorkflow(
        `Step ${name} references the result of ${fallbackFor}, which has failed whenever its fallback runs. Use steps.${fallbackFor}.error, .exitCode or .stderr.`,
      );
    const other = afterAny.find((member) => !sources.includes(member));
    if (other === undefined || !sources.every((source) => afterAny.includes(source))) continue;
    throw invalidWorkflow(
      `Step ${name} references ${sources[0]}, which has no result if only ${other} succeeds. Add a default, such as { $from: ${sources[0]}, default: { $from: ${other} } }.`,
    );
  }
}
