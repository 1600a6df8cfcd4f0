import { isRecord } from '@reeve/base';
import { findDependencies, findTarget, listPaths } from '../dependencies.ts';
import { quote, suggest } from '../schema.ts';
import { KEY_OPTIONS, splitPayload } from '../task-template.ts';
import { invalidWorkflow, type Step, type StepName, type Workflow } from '../workflow.ts';

const MISPLACED_KEYS = {
  after: 'Undo steps run after all other steps, in reverse order.',
  afterAny: 'Undo steps run after all other steps, in reverse order.',
  allowFailure: 'An undo step runs only in a workflow that has failed or was cancelled already.',
  fallbackFor: 'An undo step runs when the workflow fails or is cancelled.',
  run: 'An undo step runs when the workflow fails or is cancelled.',
  each: 'An undo step runs once for each item of the step that it undoes.',
  failuresMax: 'An undo step runs all its items, and fails if one of them does.',
  repeatable: 'An undo step runs once for each task that it undoes.',
} as const;

/** Rejects undo steps that could not run, or whose step a retry could not run again. @throws WorkflowError */
export function checkUndoSteps(workflow: Workflow): void {
  const { steps, result } = workflow;
  const undoSteps = new Map<StepName, StepName>();
  for (const [name, step] of Object.entries(steps)) {
    if (step.undoes === undefined) continue;
    checkUndoneStep(name, step.undoes, workflow);
    checkOptions(name, step, steps[step.undoes] as Step);
    const other = undoSteps.get(step.undoes);
    if (other !== undefined)
      throw invalidWorkflow(
        `Steps ${other} and ${name} both undo ${step.undoes}. Combine them, for example in a nested workflow.`,
      );
    undoSteps.set(step.undoes, name);
  }
  if (undoSteps.size === 0) return;
  const isUndoStep = (name: StepName) => steps[name]?.undoes !== undefined;
  for (const [name, needed] of findDependencies(workflow)) {
    const undoStep = needed.find(isUndoStep);
    if (undoStep !== undefined)
      throw invalidWorkflow(
        `Step ${name} depends on the undo step ${undoStep}, which runs after all other steps. Remove that dependency.`,
      );
  }
  const undoStep = listPaths(result)
    .flatMap((path) => findTarget(path, workflow)?.step ?? [])
    .find(isUndoStep);
  if (undoStep !== undefined)
    throw invalidWorkflow(
      `The result references the undo step ${undoStep}, which never runs in a workflow that succeeds.`,
    );
}

function checkUndoneStep(name: StepName, undoes: StepName, { steps }: Workflow): void {
  const undone = Object.hasOwn(steps, undoes) ? steps[undoes] : undefined;
  if (undone === undefined)
    throw invalidWorkflow(
      `Step ${name} undoes the unknown step ${quote(undoes)}.${suggest(undoes, Object.keys(steps))}`,
    );
  if (undone.task === undefined || undone.undoes !== undefined) {
    const kind = undone.task === undefined ? 'a sleep or signal step' : 'an undo step';
    throw invalidWorkflow(`Step ${name} undoes ${undoes}, which is ${kind}. Name the step whose work it reverses.`);
  }
  const keyed = findKeyedStep(undoes, undone);
  if (keyed === undefined) return;
  const subject = keyed.path === undoes ? 'which' : `whose step ${keyed.path}`;
  throw invalidWorkflow(
    `Step ${name} undoes ${undoes}, ${subject} has "${keyed.option}". Another submitter could join that task, and would keep its result after the undo. Remove "${keyed.option}", or move it to the workflow. If it is a default of the handler, give the handler by its name.`,
  );
}

/** Finds a deduplication key in a step or in its nested workflows, which may be unvalidated. */
function findKeyedStep(path: string, step: unknown): { readonly path: string; readonly option: string } | undefined {
  if (!isRecord(step) || !isRecord(step.task)) return undefined;
  const { task } = step;
  const option = KEY_OPTIONS.find((key) => task[key] !== undefined);
  if (option !== undefined) return { path, option };
  const { steps } = { ...splitPayload(task).nested } as { readonly steps?: unknown };
  return Object.entries(isRecord(steps) ? steps : {})
    .flatMap(([name, inner]) => findKeyedStep(`${path}/${name.slice(0, 200)}`, inner) ?? [])
    .at(0);
}

function checkOptions(name: StepName, step: Step, undone: Step): void {
  for (const [key, reason] of Object.entries(MISPLACED_KEYS))
    if (key in step) throw invalidWorkflow(`Step ${name} has both "undoes" and "${key}". Remove "${key}". ${reason}`);
  if (step.parallel !== undefined && undone.each === undefined)
    throw invalidWorkflow(`Step ${name} has "parallel", which requires "each" in step ${step.undoes}.`);
  const option = KEY_OPTIONS.find((key) => step.task[key] !== undefined);
  if (option !== undefined)
    throw invalidWorkflow(
      `Step ${name} has both "undoes" and "${option}". Remove "${option}": another task cannot stand in for an undo.`,
    );
}
