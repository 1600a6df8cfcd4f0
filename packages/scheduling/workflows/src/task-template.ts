import { isRecord } from '@reeve/base';
import { isWorkflow } from '@reeve/tasks';
import { isReference } from './reference.ts';
import { type Step, StepError } from './workflow.ts';

/** The `task` of a step, which may still contain references. */
export type TaskTemplate = Step['task'];

/** The options that have a deduplication key. */
export const KEY_OPTIONS = ['unique', 'debounce'] as const;

/** Joins strings and references into one string. Valid only in the string fields of a task. */
export interface Concat {
  readonly $concat: readonly unknown[];
}

export function isConcat(value: unknown): value is Concat {
  return isRecord(value) && Array.isArray(value.$concat) && Object.keys(value).length === 1;
}

/** Whether a string field gets its value when the step starts. */
export function isDynamic(value: unknown): boolean {
  return isReference(value) || isConcat(value);
}

/** A `shell` script needs no `argv`. */
export function normalizeTask(task: TaskTemplate): TaskTemplate {
  return 'shell' in task ? { argv: [], ...task } : task;
}

/** Replaces each dynamic value in the string fields of a task. `field` is its path, such as `env.FILE`. */
export function mapDynamicFields(
  task: TaskTemplate,
  replace: (value: unknown, field: string) => unknown,
): TaskTemplate {
  const one = (value: unknown, field: string) => (isDynamic(value) ? replace(value, field) : value);
  const members = (value: unknown, field: string) => {
    if (Array.isArray(value)) return value.map((member, index) => one(member, `${field}.${index}`));
    if (!isRecord(value) || isDynamic(value)) return value;
    return Object.fromEntries(Object.entries(value).map(([key, member]) => [key, one(member, `${field}.${key}`)]));
  };
  const mapped = { ...task };
  for (const field of ['argv', 'env', 'keys', 'tags', 'on'])
    if (field in task) mapped[field] = members(task[field], field);
  for (const field of ['cwd', 'unique', 'fairnessKey']) if (field in task) mapped[field] = one(task[field], field);
  for (const field of KEY_OPTIONS) {
    const option = task[field];
    if (isRecord(option) && 'key' in option) mapped[field] = { ...option, key: one(option.key, `${field}.key`) };
  }
  return mapped;
}

/** Lists the dynamic values in the string fields of a task. */
export function listDynamicFields(task: TaskTemplate): readonly unknown[] {
  const values: unknown[] = [];
  mapDynamicFields(task, (value) => values.push(value));
  return values;
}

/** Fills the dynamic fields with valid strings, so that the other options can be validated before the workflow runs. */
export function withPlaceholders(task: TaskTemplate): TaskTemplate {
  return mapDynamicFields(task, (value, field) => {
    const parts = isConcat(value) ? value.$concat : [value];
    // A reference at the start of a concurrency key may supply the family too.
    if (field.startsWith('keys.') && isReference(parts[0])) return `${task.keepOrder ? 'serial' : 'family'}:value`;
    return parts.map((part) => (isReference(part) ? 'value' : String(part))).join('');
  });
}

/** Separates a nested workflow from the rest of the payload, because its references point at its own steps. */
export function splitPayload(task: TaskTemplate): { readonly payload: unknown; readonly nested?: object } {
  const { payload } = task;
  if (!isWorkflow({ work: task }) || !isRecord(payload)) return { payload };
  const { workflow: nested, ...rest } = payload;
  return isRecord(nested) && !isReference(nested) ? { payload: rest, nested } : { payload };
}

export function invalidValue(message: string): StepError {
  return new StepError({ code: 'value_invalid' }, message);
}
