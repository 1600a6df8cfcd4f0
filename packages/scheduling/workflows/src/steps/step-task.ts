import { isRecord } from '@reeve/base';
import { toPlainJson } from '@reeve/base/values';
import { classifyWork, type Tags } from '@reeve/tasks';
import type { Item } from '../items.ts';
import { digestValue } from '../items.ts';
import {
  isReference,
  lacksResult,
  pathRoot,
  referencesItem,
  resolve,
  type Scope,
  trimFinalNewline,
} from '../reference.ts';
import {
  invalidValue,
  isConcat,
  KEY_OPTIONS,
  mapDynamicFields,
  normalizeTask,
  splitPayload,
  type TaskTemplate,
} from '../task-template.ts';
import { withVersions } from '../version.ts';
import { type Step, type StepName, type Workflow, WorkflowError } from '../workflow.ts';
import { isCommandStep } from './step-outcome.ts';

/** The names of the tags that identify the step and the item of a task. */
export type TagNames = Readonly<Record<'step' | 'item', string>>;

/** The context in which a step's task is built. */
export interface TaskContext {
  readonly name: StepName;
  readonly item?: Item | undefined;
  readonly scope: Scope;
  readonly tagNames: TagNames;
  /** Treats a nested definition that the step computes like a new submit: it gets a version, or is refused. */
  readonly setsVersion?: boolean | undefined;
}

/** Linux refuses to start a program with a longer argument or environment variable. */
const ARGUMENT_BYTES_MAX = 128 * 1024 - 1;

/** Identifies a task within its workflow: `resize`, or `resize[3]` for an item. */
export function taskKey(name: StepName, index?: number | string): string {
  return index === undefined ? name : `${name}[${index}]`;
}

/** Returns the step of a `taskKey`. */
export function readKeyStep(key: string): StepName {
  return key.replace(/\[.*/, '');
}

/** The tags are `step` and `item`. If a step has a tag of that name itself, the workflow uses `reeve.step` or `reeve.item`. */
export function chooseTagNames({ steps }: Workflow): TagNames {
  const choose = (tag: string) => {
    const isTaken = Object.values(steps).some(({ task: { tags } = {} }) => isRecord(tags) && tag in tags);
    return isTaken ? `reeve.${tag}` : tag;
  };
  return { step: choose('step'), item: choose('item') };
}

/** Reads which step and item a task belongs to. A stored task may have the plain tag names in any case. */
export function readStepTags(tags: Tags, names: TagNames): Readonly<Record<keyof TagNames, string | undefined>> {
  return { step: tags[names.step] ?? tags.step, item: tags[names.item] ?? tags.item };
}

/** Builds the task that a step submits, with all references resolved. @throws StepError */
export function buildTask(step: Step, context: TaskContext): TaskTemplate {
  const { name, item, tagNames } = context;
  const scope = item === undefined ? context.scope : { ...context.scope, item: item.value };
  const template = normalizeTask(step.task);
  const task = mapDynamicFields(template, (value, field) => resolveString(value, field, scope));
  const tags = { [tagNames.step]: name, ...(item !== undefined && { [tagNames.item]: `${item.index}` }) };
  const sharedKeys = KEY_OPTIONS.filter((option) => task[option] !== undefined && !referencesItem(template[option]));
  return {
    ...task,
    tags: { ...(task.tags as object | undefined), ...tags },
    ...(item && Object.fromEntries(sharedKeys.map((option) => [option, uniquePerItem(task[option], item.value)]))),
    ...(isCommandStep(step)
      ? buildEnv(step, task, { ...context, scope })
      : { payload: buildPayload(step, { ...context, scope }) }),
  };
}

function buildPayload({ task, each }: Step, { scope, setsVersion }: TaskContext): unknown {
  const { payload, nested } = splitPayload(task);
  if (nested !== undefined) return { ...(resolve(payload, scope) as object), workflow: nested };
  const built = (payload === undefined && each !== undefined ? scope.item : resolve(payload, scope)) ?? null;
  if (!setsVersion || !isRecord(built)) return built;
  const found = classifyWork({ handler: task.handler, payload: built });
  if (found.kind !== 'workflow' || found.fanOut !== undefined) return built;
  try {
    return { ...built, workflow: withVersions(built.workflow) };
  } catch (error) {
    const problem = error instanceof WorkflowError ? error.message : 'Its definition is malformed.';
    throw invalidValue(`Invalid workflow ${found.name.slice(0, 200)}. ${problem}`);
  }
}

function buildEnv({ envFrom = {} }: Step, task: TaskTemplate, { scope }: TaskContext): TaskTemplate {
  // `envFrom` has no syntax for a default, so a step without a result gives an empty variable.
  const variables = Object.entries(envFrom).map(([variable, $from]) => {
    const text = lacksResult($from, scope) ? '' : stringify(resolve({ $from }, scope));
    return [variable, checkArgument(text, `env.${variable}`)];
  });
  return variables.length === 0
    ? {}
    : { env: { ...(task.env as object | undefined), ...Object.fromEntries(variables) } };
}

/** A reference always becomes exactly one string. Nothing splits, expands or interprets it. */
function resolveString(value: unknown, field: string, scope: Scope): string {
  const parts = (isConcat(value) ? value.$concat : [value]).map((part) => {
    if (!isReference(part)) return String(part);
    const resolved = resolve(part, scope);
    const isStepStatus = pathRoot(part.$from) === 'steps' && !scope.steps.has('steps');
    if (resolved !== null || 'default' in part || isStepStatus) return stringify(resolved);
    throw invalidValue(`Cannot use "${part.$from}" in ${field}: the value is null. Add a "default".`);
  });
  return checkArgument(parts.join(''), field);
}

function checkArgument(text: string, field: string): string {
  const bytes = Buffer.byteLength(text);
  if (bytes + field.length <= ARGUMENT_BYTES_MAX) return text;
  throw invalidValue(
    `The value of ${field} has ${bytes} bytes; the limit for an argument or variable is 128 KiB. Pass it in a file or a payload.`,
  );
}

function stringify(stored: unknown): string {
  const value = toPlainJson(stored);
  if (value === undefined || value === null) return '';
  return typeof value === 'string' ? trimFinalNewline(value) : JSON.stringify(value);
}

/** With one key for the whole fan-out, every item would join the task of the first. */
function uniquePerItem(unique: unknown, item: unknown): unknown {
  const digest = digestValue(item);
  return isRecord(unique) ? { ...unique, key: `${String(unique.key)}/${digest}` } : `${String(unique)}/${digest}`;
}
