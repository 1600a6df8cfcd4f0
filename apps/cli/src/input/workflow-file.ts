import { basename } from 'node:path';
import { isRecord } from '@reeve/base';
import { CliError } from '@reeve/command/cli-error';
import { inputName, isStandardInput } from '@reeve/command/input/contents';
import { readTask, TASK_FIELDS } from '@reeve/command/input/task-object';
import { readText } from '@reeve/command/input/text-input';
import { type PathSegment, readYaml, type ScalarKind } from '@reeve/command/input/yaml';
import type { HandlerRequest } from '@reeve/sdk';
import type { AnyDefinition } from '@reeve/sdk/requests';
import { parseWorkflowName, workflowHandler } from '@reeve/tasks/task';
import { findBareDurations, TASK_DURATIONS } from './bare-durations.ts';
import { defined } from './defined.ts';

type Mapping = Readonly<Record<string, unknown>>;

const EXAMPLE = `version: 3
steps:
  list:
    task: { handler: listFiles }
  resize:
    each: { $from: list }
    task: { handler: resize, retries: 3 }`;

const REFERENCE_KEY = /[{,]"\$(from|concat)":/;

export interface NamedWorkflow {
  readonly name: string;
  readonly workflow: AnyDefinition;
}

/** The place in a file that messages refer to. */
export interface FileContext {
  readonly location: string;
  readonly warn: (warning: string) => void;
}

/**
 * Reads a workflow from a YAML or JSON file. Its name is `name`, or the file's own `name` key, or the file name.
 *
 * @throws CliError `input_invalid`, ReeveError `invalid_task`
 */
export async function readWorkflow(file: string, options: ReadOptions): Promise<NamedWorkflow> {
  const { name, workflow } = await readUncheckedWorkflow(file, options);
  const { checkedWorkflow } = await import('@reeve/sdk/requests');
  return { name, workflow: await checkedWorkflow(name, workflow) };
}

interface ReadOptions {
  readonly name?: string | undefined;
  readonly warn: FileContext['warn'];
}

/** Like `readWorkflow`, for a correction, whose meaning depends on the version of its run. */
export async function readUncheckedWorkflow(
  file: string,
  { name: override, warn }: ReadOptions,
): Promise<NamedWorkflow> {
  const source = inputName(file);
  const text = await readText(file);
  const read = readYaml(text, { classify: classifyInWorkflow, warn: (warning) => warn(`${source}: ${warning}`) });
  if ('problem' in read) throw invalidFile(`${source}: ${read.problem}`);
  const [value, ...others] = read.value.filter((document) => document !== null);
  if (!isRecord(value) || others.length > 0) throw invalidFile(`${source} must contain exactly one workflow.`);
  const fileName = isStandardInput(file) ? 'workflow' : (basename(file).split('.', 1)[0] as string);
  const { name: declared = fileName, ...rest } = value;
  const name = override ?? declared;
  if (typeof name !== 'string') throw invalidFile(`${source}: "name" must be a string.`);
  // Keys that start with "x-" hold YAML anchors.
  const definition = Object.fromEntries(Object.entries(rest).filter(([key]) => !key.startsWith('x-')));
  return {
    name,
    workflow: convertWorkflow(definition, { location: source, warn }) as unknown as NamedWorkflow['workflow'],
  };
}

export function toWorkflowTask({ name, workflow }: NamedWorkflow, input: unknown): HandlerRequest {
  return { handler: workflowHandler(name), payload: defined({ workflow, input }) };
}

/** Classifies a scalar by its path within a task. */
export function classifyInTask([field, next, ...rest]: readonly PathSegment[]): ScalarKind {
  if (field === undefined) return 'setting';
  if (field.key !== 'payload')
    return ['argv', 'env', 'tags', 'on', 'keys', 'cwd', 'shell', 'fairnessKey'].includes(field.key)
      ? 'text'
      : 'setting';
  return next?.key === 'workflow' && isWorkflowHandler(field.sibling('handler')) ? classifyInWorkflow(rest) : 'data';
}

function classifyInWorkflow([top, , field, ...rest]: readonly PathSegment[]): ScalarKind {
  if (top?.key === 'result') return 'data';
  if (top?.key !== 'steps' || field === undefined) return 'setting';
  if (field.key === 'task') return classifyInTask(rest);
  if (['envFrom', 'after', 'afterAny', 'fallbackFor', 'undoes', 'signal'].includes(field.key)) return 'text';
  // A command receives its items as strings anyway.
  if (field.key === 'each') return field.sibling('task', 'handler') === undefined ? 'item' : 'data';
  return field.key === 'when' && rest.some(({ key }) => key === 'value' || key === 'equals') ? 'data' : 'setting';
}

/** If a task is a workflow, converts the tasks of its steps from the file format. @throws CliError `input_invalid` */
export function convertNestedWorkflow<Task extends object>(task: Task, context: FileContext): Task {
  const { handler, payload } = task as Mapping;
  if (!isWorkflowHandler(handler) || !isRecord(payload) || !isRecord(payload.workflow)) return task;
  return { ...task, payload: { ...payload, workflow: convertWorkflow(payload.workflow, context) } };
}

function convertWorkflow(workflow: Mapping, { location, warn }: FileContext): Mapping {
  if (!isRecord(workflow.steps)) return workflow;
  const steps = Object.entries(workflow.steps).map(([name, step]) => [
    name,
    convertStep(step, { location: `${location}: step ${name}`, warn }),
  ]);
  return { ...workflow, steps: Object.fromEntries(steps) };
}

function convertStep(step: unknown, context: FileContext): unknown {
  if (!isRecord(step)) return step;
  if ('task' in step) return { ...step, task: convertNestedWorkflow(convertTask(step.task, context), context) };
  if ('sleep' in step || 'signal' in step) {
    for (const { warning } of findBareDurations(step, ['sleep', 'timeout']))
      context.warn(`${context.location} ${warning}`);
    return step;
  }
  const misplaced = Object.keys(step).find((key) => Object.hasOwn(TASK_FIELDS, key));
  if (misplaced === undefined) return step;
  throw invalidFile(`${context.location} has "${misplaced}", which belongs under "task".`);
}

function convertTask(task: unknown, { location, warn }: FileContext): object {
  for (const { warning } of findBareDurations(task, TASK_DURATIONS)) warn(`${location} ${warning}`);
  // The schema of task files has no references, so only the SDK validates such a task.
  if (isRecord(task) && REFERENCE_KEY.test(JSON.stringify({ ...task, payload: null }))) return task;
  const read = readTask(task);
  if ('problem' in read) throw invalidFile(`${location} has a task that ${read.problem}`);
  return read.value;
}

function isWorkflowHandler(handler: unknown): boolean {
  return typeof handler === 'string' && parseWorkflowName(handler) !== undefined;
}

function invalidFile(message: string): CliError {
  return new CliError({ code: 'input_invalid', advice: `Example:\n${EXAMPLE}` }, message);
}
