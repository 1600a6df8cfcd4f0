import { copyArgument, isRecord } from '@reeve/base';
import { isWorkflow } from '@reeve/tasks';
import { check, type Schema, type SchemaIssue } from '../handlers/schema.ts';
import { mergeDefaults } from '../options/handler-defaults.ts';
import { ReeveError } from '../reeve-error.ts';
import { invalid } from '../submit/argument-checks.ts';
import { type AnyNamedHandler, checkedName, requireName } from '../submit/handler-name.ts';

type Library = typeof import('@reeve/workflows');
type Fields = Readonly<Record<string, unknown>>;

/**
 * Replaces the handler objects in a workflow and its nested workflows with their names and defaults, and validates their
 * payloads. Malformed parts are left for `checkWorkflow` to report.
 *
 * @throws ReeveError `invalid_task`
 */
export async function resolveStepHandlers(workflow: unknown, library: Library): Promise<unknown> {
  if (!isRecord(workflow) || !isRecord(workflow.steps)) return workflow;
  const steps: [string, unknown][] = [];
  for (const [name, step] of Object.entries(workflow.steps)) {
    try {
      const isStep = isRecord(step) && isRecord(step.task);
      steps.push([name, isStep ? { ...step, task: await resolveTask(step, library) } : step]);
    } catch (error) {
      throw toStepError(error, name);
    }
  }
  return { ...workflow, steps: Object.fromEntries(steps) };
}

/** Names the step in the error about its task. */
export function toStepError(error: unknown, step: string): unknown {
  if (!(error instanceof ReeveError)) return error;
  return new ReeveError(error.facts, `Step ${step.slice(0, 200)}: ${error.message}`, { cause: error });
}

async function resolveTask(step: Fields, library: Library): Promise<Fields> {
  const task = step.task as Fields;
  const { handler, payload, ...options } = task;
  if (isWorkflow({ work: task }) && isRecord(payload)) {
    return { ...task, payload: { ...payload, workflow: await resolveStepHandlers(payload.workflow, library) } };
  }
  if (!isRecord(handler) || !('run' in handler)) return task;
  const named = handler as unknown as AnyNamedHandler;
  const name = requireName(named);
  // Without a payload, a fan-out passes each item, and an undo step the result of its step.
  const isKnown = payload !== undefined || (step.each ?? step.undoes) === undefined;
  if (library.listPaths(payload).length > 0) await checkFixedParts(named, copyArgument(payload), library);
  else if (isKnown) await checkedName(named, payload);
  return { ...mergeDefaults(named, options), handler: name, ...(payload !== undefined && { payload }) };
}

/** Validates a payload apart from its references. The worker validates their values when the step runs. */
async function checkFixedParts({ name, payload: schema }: AnyNamedHandler, payload: unknown, library: Library) {
  if (schema === undefined) return;
  const dependsOnReference = ({ path = [] }: SchemaIssue): boolean => {
    let value = payload;
    for (const part of path) {
      if (isRecord(value) && '$from' in value) return true;
      value = (value as Record<PropertyKey, unknown> | undefined)?.[typeof part === 'object' ? part.key : part];
    }
    return library.listPaths(value).length > 0;
  };
  const validate: Schema['~standard']['validate'] = async (value) => {
    // A transform may throw on a reference, which says nothing about the fixed parts.
    const result = await (async () => schema['~standard'].validate(value))().catch(() => undefined);
    const issues = result?.issues?.filter((issue) => !dependsOnReference(issue)) ?? [];
    return issues.length === 0 ? { value } : { issues };
  };
  const checked = await check({ '~standard': { version: 1, vendor: 'reeve', validate } }, payload);
  if (!checked.ok) throw invalid(`Invalid payload for handler "${name}": ${checked.message}`);
}
