import { parseWorkflowName } from '@reeve/tasks';
import type { Workflow } from '@reeve/workflows';
import { suggestOption, WORK_FIELDS } from '../options/resolve-options.ts';
import { OPTION_NAMES } from '../options/task-options.ts';
import { ReeveError } from '../reeve-error.ts';
import { invalid } from '../submit/invalid-task.ts';
import { checkTask } from '../submit/submitter.ts';
import type { HandlerRequest, TaskRequest } from '../submit/task-request.ts';

type Library = typeof import('@reeve/workflows');

/** The task of a step, with placeholders for the values that are known only when it starts. */
export interface StepRequest {
  readonly name: string;
  readonly request: TaskRequest;
  /** Whether the real unique key depends on a reference or on the item. */
  readonly hasDynamicUniqueKey: boolean;
}

/**
 * Validates a workflow, its nested workflows and the task of each step. Returns the workflow as it is stored.
 *
 * @throws ReeveError `invalid_task`
 */
export async function checkedWorkflow(name: string, workflow: unknown): Promise<Workflow> {
  // Applications without workflows do not load the package.
  const library = await import('@reeve/workflows');
  if (!library.NAME.test(name))
    throw invalid(`Invalid workflow name ${JSON.stringify(name.slice(0, 200))}.`, `Use ${library.NAME_RULE}.`);
  try {
    const checked = library.checkWorkflow(workflow);
    checkSteps(checked, library);
    return checked;
  } catch (error) {
    throw error instanceof library.WorkflowError ? invalid(`Invalid workflow ${name}. ${error.message}`) : error;
  }
}

/** If a task is a workflow, replaces its definition with the validated form. @throws ReeveError `invalid_task` */
export async function withCheckedWorkflow<Task extends object>(task: Task): Promise<Task> {
  const { handler, payload } = { ...task } as Partial<HandlerRequest>;
  const name = typeof handler === 'string' ? parseWorkflowName(handler) : undefined;
  if (name === undefined || typeof payload !== 'object' || payload === null || !('workflow' in payload)) return task;
  return { ...task, payload: { ...payload, workflow: await checkedWorkflow(name, payload.workflow) } };
}

/** Validates a workflow and lists the tasks of its own steps. @throws ReeveError `invalid_task` */
export async function listStepRequests(name: string, workflow: unknown): Promise<readonly StepRequest[]> {
  return toStepRequests(await checkedWorkflow(name, workflow), await import('@reeve/workflows'));
}

function toStepRequests({ steps }: Workflow, { withPlaceholders, listPaths }: Library): readonly StepRequest[] {
  return Object.entries(steps).map(([name, { task, each }]) => ({
    name,
    request: withPlaceholders(task) as unknown as TaskRequest,
    hasDynamicUniqueKey: task.unique !== undefined && (each !== undefined || listPaths(task.unique).length > 0),
  }));
}

function checkSteps(workflow: Workflow, library: Library): void {
  for (const { name, request } of toStepRequests(workflow, library)) {
    try {
      checkKeys(request);
      checkTask(request);
      const { nested } = library.splitPayload({ ...request });
      if (nested !== undefined) checkSteps(nested as Workflow, library);
    } catch (error) {
      if (!(error instanceof ReeveError)) throw error;
      throw new ReeveError(error.facts, `Step ${name}: ${error.message}`, { cause: error });
    }
  }
}

/** The type of a step's task accepts any key, so the compiler cannot catch a mistyped option. */
function checkKeys(request: TaskRequest): void {
  const known: readonly string[] = [...WORK_FIELDS['handler' in request ? 'handler' : 'command'], ...OPTION_NAMES];
  const [unknown] = Object.entries(request).find(([key, value]) => value !== undefined && !known.includes(key)) ?? [];
  if (unknown === undefined) return;
  const key = unknown.slice(0, 200);
  throw invalid(
    `Unknown task option ${JSON.stringify(key)}. ${suggestOption(key, known)}`.trim(),
    `Valid options: ${known.join(', ')}.`,
  );
}
