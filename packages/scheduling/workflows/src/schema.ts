import { nearest } from '@reeve/base';
import { isSignalName, isTaskId, SIGNAL_NAME_RULE, SIGNALS_PENDING_MAX, type TaskId, type Work } from '@reeve/tasks';
import * as z from 'zod';
import { isReference } from './reference.ts';
import { DURATION_RULE, toWaitMs } from './steps/step-settings.ts';
import {
  type Condition,
  FORMAT_VERSION,
  invalidWorkflow,
  type Reference,
  type Workflow,
  WorkflowError,
  type WorkflowRun,
} from './workflow.ts';

const TASK_KEYS = ['each', 'parallel', 'failuresMax', 'envFrom', 'output', 'undoes', 'repeatable'] as const;
const PERCENTAGE = /^(100|\d{1,2})%$/;
const FAILURES_RULE = 'must be a number, or a percentage such as "5%"';

const OPERATORS = ['not', 'all', 'any'] as const;

const conditions = z.lazy(() => z.array(condition, 'must be a list of conditions').min(1, 'requires a condition'));
const conditionFields = z.strictObject({
  value: z.unknown().optional(),
  equals: z.unknown().optional(),
  above: z.number().exactOptional(),
  below: z.number().exactOptional(),
  exists: z.boolean().exactOptional(),
  not: z.lazy(() => condition).exactOptional(),
  all: conditions.exactOptional(),
  any: conditions.exactOptional(),
});
const condition: z.ZodType<Condition> = conditionFields.superRefine((given, context) => {
  const message = findConditionProblem(given);
  if (message !== undefined) context.addIssue({ code: 'custom', message });
});
const duration = z.custom<number | string | Reference>(
  (value) => isReference(value) || toWaitMs(value) !== undefined,
  `must be ${DURATION_RULE}`,
);
const parallel = z.custom<number | Reference>(
  (value) => isReference(value) || (Number.isSafeInteger(value) && (value as number) >= 1),
  'must be a whole number of at least 1',
);
const signals = z.custom<string | readonly string[]>((value) => {
  const names = [value].flat();
  return names.length > 0 && names.length <= SIGNALS_PENDING_MAX && names.every(isSignalName);
}, `must be a signal name or a list of them, such as [approve, reject]; a name has ${SIGNAL_NAME_RULE}`);
const step = z.strictObject({
  task: z.record(z.string(), z.unknown(), 'must be an object, such as { handler: "resize" }').exactOptional(),
  sleep: duration.exactOptional(),
  signal: signals.exactOptional(),
  timeout: duration.exactOptional(),
  after: z.union([z.string(), z.array(z.string())], 'must be a step name or a list of step names').exactOptional(),
  afterAny: z.array(z.string(), 'must be a list of step names').min(1, 'requires a step name').exactOptional(),
  allowFailure: z.boolean('must be true or false').exactOptional(),
  repeatable: z.boolean('must be true or false').exactOptional(),
  fallbackFor: z.string('must be the name of one step').exactOptional(),
  run: z.enum(['succeeded', 'finished', 'failed', 'unsuccessful']).exactOptional(),
  undoes: z.string('must be the name of one step').exactOptional(),
  when: condition.exactOptional(),
  each: z.unknown().optional(),
  parallel: parallel.exactOptional(),
  failuresMax: z.union([z.int().min(0), z.string().regex(PERCENTAGE, FAILURES_RULE)], FAILURES_RULE).exactOptional(),
  envFrom: z.record(z.string(), z.string('must be a path, such as "input.folder"')).exactOptional(),
  output: z.literal('json').exactOptional(),
});
const workflow = z.strictObject({
  version: z.int().min(1).max(FORMAT_VERSION, 'is newer than this release supports; upgrade Reeve').exactOptional(),
  steps: z.record(z.string(), step, 'must be an object that maps names to steps'),
  onFailure: z.enum(['stop', 'cancel', 'continue']).exactOptional(),
  result: z.unknown().optional(),
});
const runId = z.object({ taskId: z.custom<TaskId>((id) => typeof id === 'string' && isTaskId(id)), redriven: z.int() });
const run = z.strictObject({
  workflow: z.unknown(),
  input: z.unknown().optional(),
  resumes: z.array(runId).exactOptional(),
});

/** The valid keys at each depth of a workflow. Below the last, there are only more conditions. */
const KEYS_BY_DEPTH = [workflow.shape, {}, step.shape, conditionFields.shape].map((shape) => Object.keys(shape));

/** Checks only the shape of a workflow task's payload, so that every stored run can be displayed. @throws WorkflowError */
export function parseRun(payload: unknown): WorkflowRun {
  const parsed = run.safeParse(payload);
  if (!parsed.success) throw invalidWorkflow('The payload must be { workflow, input }.');
  return { ...parsed.data, workflow: parseWorkflow(parsed.data.workflow) };
}

/** Checks only the shape of a workflow. @throws WorkflowError */
export function parseWorkflow(value: unknown): Workflow {
  const parsed = workflow.safeParse(value);
  if (parsed.success) {
    for (const [name, one] of Object.entries(parsed.data.steps)) checkKind(name.slice(0, 200), one);
    return parsed.data as Workflow;
  }
  const { issues } = parsed.error;
  // A mistyped key also causes a "missing" issue for the correct one.
  const issue = issues.find(({ code }) => code === 'unrecognized_keys') ?? issues[0];
  const path = issue?.path ?? [];
  const location = path.length === 0 ? 'the workflow' : path.join('.').slice(0, 200);
  if (issue?.code !== 'unrecognized_keys') throw invalidWorkflow(`Invalid value for ${location}: ${issue?.message}.`);
  const [key = ''] = issue.keys;
  throw invalidWorkflow(
    `Unknown key ${quote(key)} in ${location}.${suggest(key, KEYS_BY_DEPTH[path.length] ?? KEYS_BY_DEPTH.at(-1) ?? [])}`,
  );
}

function findConditionProblem(given: Condition): string | undefined {
  const keys = Object.entries(given).flatMap(([key, value]) => (value === undefined ? [] : key));
  const operator = OPERATORS.find((key) => keys.includes(key));
  if (operator !== undefined) {
    const other = keys.find((key) => key !== operator);
    return other && `has both "${operator}" and "${other}"; write each as a condition of its own under "all"`;
  }
  if (!('value' in given)) return 'requires "value", "not", "all" or "any"';
  return keys.some((key) => key !== 'value') ? undefined : 'requires "equals", "above", "below" or "exists"';
}

/** A step has a task, a sleep or a signal, and only the keys of that kind. */
function checkKind(name: string, given: z.infer<typeof step>): void {
  const [kind, other] = (['task', 'sleep', 'signal'] as const).filter((key) => given[key] !== undefined);
  if (kind === undefined) {
    const advice = 'such as { handler: "resize" }, unless the step has "sleep" or "signal"';
    throw invalidWorkflow(`Invalid value for steps.${name}.task: is required, ${advice}.`);
  }
  if (other !== undefined)
    throw invalidWorkflow(
      `Step ${name} has both "${kind}" and "${other}". Use two steps, and order them with "after".`,
    );
  if (given.timeout !== undefined && kind !== 'signal') {
    const advice = kind === 'task' ? 'Move it under "task".' : 'Remove it.';
    throw invalidWorkflow(`Step ${name} has "timeout", which is for "signal" steps. ${advice}`);
  }
  const misplaced = TASK_KEYS.find((key) => given[key] !== undefined);
  if (kind !== 'task' && misplaced !== undefined)
    throw invalidWorkflow(`Step ${name} has "${misplaced}", which requires "task", not "${kind}".`);
}

/** Returns " Did you mean …?" if one of the words is similar. */
export function suggest(word: string, words: readonly string[]): string {
  const similar = nearest(word.slice(0, 200), words);
  return similar === undefined ? '' : ` Did you mean "${similar}"?`;
}

export function quote(text: string): string {
  return JSON.stringify(text.slice(0, 200));
}

/** Returns the run in the payload of a stored workflow or fan-out, or undefined if no worker could run it. */
export function readStoredRun(work: Work): WorkflowRun | undefined {
  try {
    return parseRun(work.kind === 'handler' ? work.payload : undefined);
  } catch (error) {
    if (error instanceof WorkflowError) return undefined;
    throw error;
  }
}
