import { isRecord } from '@reeve/base';
import { STORED_FORMS, type ValueCodec } from '@reeve/base/values';
import { classifyWork, parseFanOutKind, type Work, workflowHandler } from '@reeve/tasks';
import type { Step, Workflow } from '@reeve/workflows';
import { inheritVersions } from '@reeve/workflows/version';
import { resolveOptions } from '../options/resolve-options.ts';
import { warnOnce } from '../options/warnings.ts';
import { invalid } from '../submit/argument-checks.ts';
import { checkStoredTask } from '../submit/check-task.ts';
import type { HandlerRequest, TaskRequest } from '../submit/task-request.ts';
import { encodeDefinition, encodePayload } from '../values/stored-forms.ts';
import { resolveStepHandlers, toStepError } from './step-handlers.ts';

type Library = typeof import('@reeve/workflows');

/** The task of a step, with placeholders for the values that are known only when it starts. */
export interface StepRequest {
  readonly name: string;
  readonly request: TaskRequest;
}

/**
 * Validates a workflow, its nested workflows and the task of each step. Returns the workflow as it is stored.
 *
 * @param warn gets what is valid but probably a mistake. Default: a process warning.
 * @throws ReeveError `invalid_task`
 */
export async function checkedWorkflow(
  name: string,
  workflow: unknown,
  { codec = STORED_FORMS, warn = warnOnce }: { readonly codec?: ValueCodec; readonly warn?: typeof warnOnce } = {},
): Promise<Workflow> {
  // Applications without workflows do not load the package.
  const library = await import('@reeve/workflows');
  const fanOut = parseFanOutKind(workflowHandler(name));
  if (fanOut === undefined && !library.NAME.test(name))
    throw invalid(`Invalid workflow name ${JSON.stringify(name.slice(0, 200))}.`, `Use ${library.NAME_RULE}.`);
  try {
    if (fanOut !== undefined) return resolveSteps(library.parseFanOutRun(fanOut, { workflow }).workflow, library);
    const given = encodeDefinition(codec, await resolveStepHandlers(workflow, library));
    const checked = resolveSteps(library.checkWorkflow(given), library);
    for (const { message, code } of library.listHints(checked)) warn(`Workflow ${name}: ${message}`, code);
    return checked;
  } catch (error) {
    throw error instanceof library.WorkflowError ? invalid(`Invalid workflow ${name}. ${error.message}`) : error;
  }
}

/** Validates a corrected definition of a run, which keeps its version unless the correction names one. */
export function checkedCorrection(
  name: string,
  corrected: unknown,
  { work, codec }: { readonly work: Work; readonly codec: ValueCodec },
): Promise<Workflow> {
  const stored = work.kind === 'handler' && isRecord(work.payload) ? work.payload.workflow : undefined;
  return checkedWorkflow(name, inheritVersions(corrected, stored), { codec });
}

/** Returns a task with its payload in the stored form, and validates the definition of a workflow. @throws ReeveError `invalid_task` */
export async function withCheckedWorkflow<Task extends object>(
  task: Task,
  codec: ValueCodec = STORED_FORMS,
): Promise<Task> {
  const { handler, payload } = { ...task } as Partial<HandlerRequest>;
  const found = classifyWork({ handler, payload });
  if (found.kind !== 'workflow')
    return payload === undefined ? task : { ...task, payload: encodePayload(codec, { handler, payload }) };
  const run = payload as { readonly workflow: unknown };
  const workflow = await checkedWorkflow(found.name, run.workflow, { codec });
  const rest = encodePayload(codec, { handler, payload: { ...run, workflow: {} } }) as object;
  return { ...task, payload: { ...rest, workflow } };
}

/** Validates a workflow and lists the tasks of its own steps. @throws ReeveError `invalid_task` */
export async function listStepRequests(name: string, workflow: unknown): Promise<readonly StepRequest[]> {
  const { steps } = await checkedWorkflow(name, workflow, { warn: () => {} });
  const { withPlaceholders } = await import('@reeve/workflows');
  return Object.entries(steps).flatMap(([name, { task }]) =>
    task === undefined ? [] : [{ name, request: withPlaceholders(task) as unknown as TaskRequest }],
  );
}

/** Validates the task of each step. Aliases such as `timeout` are replaced, so that corrections compare equal. */
function resolveSteps(workflow: Workflow, library: Library): Workflow {
  const steps = Object.entries(workflow.steps).map(([name, step]) => {
    if (step.task === undefined) return [name, step] as const;
    try {
      return [name, { ...step, task: resolveTask(step.task, library) }] as const;
    } catch (error) {
      throw toStepError(error, name);
    }
  });
  return { ...workflow, steps: Object.fromEntries(steps) };
}

function resolveTask(template: Step['task'], library: Library): Step['task'] {
  const request = library.withPlaceholders(template) as unknown as TaskRequest;
  checkStoredTask(request);
  if (request.encryptionKeyId !== undefined)
    throw invalid(
      'A step cannot have "encryptionKeyId".',
      'Set it on the workflow, which stores what its steps get and return.',
    );
  const task = resolveOptions(template);
  const { payload, nested } = library.splitPayload(task);
  if (nested === undefined) return task;
  return { ...task, payload: { ...(payload as object), workflow: resolveSteps(nested as Workflow, library) } };
}
