import { findCycle, findDependencies } from '../dependencies.ts';
import { parseRun, parseWorkflow, quote, suggest } from '../schema.ts';
import { isCommandStep, isFanOutTask } from '../steps/step-outcome.ts';
import { normalizeTask, splitPayload } from '../task-template.ts';
import { withVersion } from '../version.ts';
import { isWaitStep } from '../wait-step.ts';
import {
  type AnyStep,
  invalidWorkflow,
  isCleanupStep,
  NAME,
  NAME_RULE,
  STEPS_MAX,
  type StepName,
  type Workflow,
  WorkflowError,
  type WorkflowRun,
} from '../workflow.ts';
import { checkBranching, checkVersion } from './check-branching.ts';
import { checkConcats } from './check-concat.ts';
import { checkReferences } from './check-references.ts';
import { checkUndoSteps } from './check-undo-steps.ts';
import { checkDeadSteps } from './dead-steps.ts';

/** Validates the payload of a workflow task before a worker runs it. @throws WorkflowError */
export function checkRun(payload: unknown): WorkflowRun {
  const run = parseRun(payload);
  checkDefinition(run.workflow);
  return run;
}

/**
 * Validates a workflow and its nested workflows for submission, and sets `version` where it is missing.
 *
 * @throws WorkflowError
 */
export function checkWorkflow(value: unknown): Workflow {
  const parsed = withVersion(parseWorkflow(value));
  checkDefinition(parsed);
  // These two checks are not in `checkDefinition`, which workers run too: stored runs and schedules that break them
  // must still run.
  checkDeadSteps(parsed);
  checkConcats(parsed);
  const steps = Object.entries(parsed.steps).map(([name, step]) => [name, normalizeStep(name, step)] as const);
  return { ...parsed, steps: Object.fromEntries(steps) };
}

function normalizeStep(name: StepName, step: AnyStep): AnyStep {
  if (isWaitStep(step)) return step;
  try {
    const task = normalizeTask(step.task);
    const { payload, nested } = splitPayload(task);
    if (nested === undefined) return { ...step, task };
    return { ...step, task: { ...task, payload: { ...(payload as object), workflow: checkWorkflow(nested) } } };
  } catch (error) {
    if (error instanceof WorkflowError) throw invalidWorkflow(`Step ${name}: ${error.message}`);
    throw error;
  }
}

function checkDefinition(workflow: Workflow): void {
  const steps = Object.entries(workflow.steps);
  if (steps.length === 0) throw invalidWorkflow('A workflow requires at least one step.');
  if (steps.length > STEPS_MAX)
    throw invalidWorkflow(`The workflow has ${steps.length} steps; the limit is ${STEPS_MAX}.`);
  checkVersion(workflow);
  checkUndoSteps(workflow);
  for (const [name, step] of steps) checkStep(name, step);
  checkReferences(workflow);
  checkDependencies(workflow);
  checkBranching(workflow);
}

function checkStep(name: StepName, step: AnyStep): void {
  const { task, each, parallel, failuresMax, envFrom, output } = step;
  if (!NAME.test(name)) throw invalidWorkflow(`Invalid step name ${quote(name)}. Use ${NAME_RULE}.`);
  if (name === 'input' || name === 'item')
    throw invalidWorkflow(`The step name "${name}" is reserved. Choose another.`);
  if (task === undefined) return;
  if (each === undefined && step.undoes === undefined && (parallel ?? failuresMax) !== undefined)
    throw invalidWorkflow(
      `Step ${name} has "${parallel === undefined ? 'failuresMax' : 'parallel'}", which requires "each".`,
    );
  if ('id' in task) throw invalidWorkflow(`Step ${name} sets a task "id". Remove it: the workflow assigns the ids.`);
  if (output !== undefined && isFanOutTask(step))
    throw invalidWorkflow(`Step ${name} has "output", which cannot be combined with "shards" or "eachHost".`);
  if (isCommandStep(step)) return;
  if (envFrom !== undefined)
    throw invalidWorkflow(`Step ${name} has "envFrom", which is for commands. Use { $from: … } in the payload.`);
  if (output !== undefined)
    throw invalidWorkflow(`Step ${name} has "output", which is for commands. A handler's result is already JSON.`);
}

function checkDependencies(workflow: Workflow): void {
  const dependencies = findDependencies(workflow);
  for (const [name, needed] of dependencies) {
    const unknown = needed.find((other) => !dependencies.has(other));
    if (unknown !== undefined) {
      const hint = suggest(unknown, [...dependencies.keys()]);
      throw invalidWorkflow(`Step ${name} runs after the unknown step ${quote(unknown)}.${hint}`);
    }
    const step = workflow.steps[name] as AnyStep;
    if (needed.length === 0 && isCleanupStep(step))
      throw invalidWorkflow(`Step ${name} has "run: ${step.run}" but no dependencies. Add "after".`);
  }
  const cycle = findCycle(dependencies);
  if (cycle !== undefined) throw invalidWorkflow(`The steps form a dependency cycle: ${cycle.join(' → ')}.`);
}
