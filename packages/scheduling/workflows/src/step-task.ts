import { parseWorkflowName } from '@reeve/tasks';
import { isReference, resolve, type Scope, valueAt, withoutLastBreak } from './reference.ts';
import type { Step, StepName } from './workflow.ts';

/** The tags by which the tasks of a step are found: its name, and which of its items it is. */
const STEP_TAG = 'step';
const ITEM_TAG = 'item';

/** What tells the tasks of a workflow apart: the step, and which of its items. */
export function keyOf(name: StepName, at?: number): string {
  return at === undefined ? name : `${name}[${at}]`;
}

/** Where the task of a step belongs, and what it may refer to. */
export interface TaskPlace {
  readonly name: StepName;
  /** Which of its items it is for. */
  readonly at?: number | undefined;
  readonly scope: Scope;
}

/** The task that a step submits, with all that it refers to. @throws MissingError */
export function taskOf(
  { task, each, envFrom }: Step,
  { name, at, scope }: TaskPlace,
): Readonly<Record<string, unknown>> {
  const own = { [STEP_TAG]: name, ...(at !== undefined && { [ITEM_TAG]: `${at}` }) };
  const tagged = { ...task, tags: { ...(task.tags as object | undefined), ...own } };
  if (!('handler' in task)) return envFrom === undefined ? tagged : { ...tagged, env: envOf(task.env, envFrom, scope) };
  const { payload, inner } = payloadIn(task);
  if (inner !== undefined) return { ...tagged, payload: { ...(resolve(payload, scope) as object), workflow: inner } };
  // What is done for each of something is mostly done with that alone.
  const isItem = payload === undefined && each !== undefined;
  return { ...tagged, payload: (isItem ? scope.get('item') : resolve(payload, scope)) ?? null };
}

/** The payload of a task; apart from it a workflow that stands in there, as what that refers to are its own steps. */
export function payloadIn({ handler, payload }: Step['task']): { readonly payload: unknown; readonly inner?: object } {
  const isWorkflow = typeof handler === 'string' && parseWorkflowName(handler) !== undefined;
  if (!isWorkflow || typeof payload !== 'object' || payload === null || !('workflow' in payload)) return { payload };
  const { workflow: inner, ...own } = payload;
  return typeof inner === 'object' && inner !== null && !isReference(inner) ? { payload: own, inner } : { payload };
}

function envOf(env: unknown, taken: NonNullable<Step['envFrom']>, scope: Scope): Readonly<Record<string, string>> {
  const found = Object.entries(taken).map(([name, path]) => [name, textOf(valueAt(path, scope))] as const);
  return { ...(env as Readonly<Record<string, string>> | undefined), ...Object.fromEntries(found) };
}

/** Texts are what they are, and nothing is no text. */
function textOf(value: unknown): string {
  if (value === undefined || value === null) return '';
  return typeof value === 'string' ? withoutLastBreak(value) : JSON.stringify(value);
}
