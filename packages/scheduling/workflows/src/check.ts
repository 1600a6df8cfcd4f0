import { CodedError, nearest } from '@reeve/base';
import * as z from 'zod';
import { circleIn, parentsIn } from './dependencies.ts';
import { headOf, headsIn, isReference } from './reference.ts';
import { payloadIn } from './step-task.ts';
import { NAME, NAME_RULE, STEPS_MAX, type Step, type Workflow, type WorkflowRun } from './workflow.ts';

/** Something that is no workflow. */
export class WorkflowError extends CodedError<{ readonly code: 'invalid_workflow' }> {}

const PART = /^(100|\d{1,2})%$/;
const PART_RULE = 'must be a number, or a part such as "5%"';
const condition = z
  .strictObject({
    value: z.unknown(),
    equals: z.unknown().optional(),
    above: z.number().exactOptional(),
    below: z.number().exactOptional(),
    exists: z.boolean().exactOptional(),
  })
  .refine(
    ({ value: _, ...given }) => Object.values(given).some((one) => one !== undefined),
    'compares with nothing: add "equals", "above", "below" or "exists"',
  );
const step = z.strictObject({
  task: z.record(z.string(), z.unknown(), 'does not say what to run: it has no "task"'),
  after: z.union([z.string(), z.array(z.string())], 'must be the name of a step, or a list of them').exactOptional(),
  run: z.enum(['succeeded', 'finished', 'failed']).exactOptional(),
  when: condition.exactOptional(),
  each: z.unknown().optional(),
  parallel: z.int().min(1).exactOptional(),
  failuresMax: z.union([z.int().min(0), z.string().regex(PART, PART_RULE)], PART_RULE).exactOptional(),
  envFrom: z.record(z.string(), z.string()).exactOptional(),
});
const workflow = z.strictObject({
  steps: z.record(z.string(), step, 'must be an object: a step under each name'),
  onFailure: z.enum(['stop', 'cancel', 'continue']).exactOptional(),
  result: z.unknown().optional(),
});

/** What may be beside each other, by where it stands. */
const WORDS: readonly (readonly string[])[] = [
  Object.keys(workflow.shape),
  [],
  Object.keys(step.shape),
  Object.keys(condition.shape),
];

const run = z.strictObject({ workflow: z.unknown(), input: z.unknown().optional() });

/** A payload as what a workflow is run with. @throws WorkflowError */
export function checkRun(payload: unknown): WorkflowRun {
  const parsed = run.safeParse(payload);
  if (!parsed.success) throw wrong('it must be { workflow, input }');
  const { workflow: asked, input } = parsed.data;
  return { workflow: checkWorkflow(asked), input };
}

/** A value as the workflow that it is. @throws WorkflowError which names what is wrong with it */
export function checkWorkflow(value: unknown): Workflow {
  const parsed = workflow.safeParse(value);
  if (!parsed.success) throw wrong(wordsFor(parsed.error.issues));
  const found = parsed.data as Workflow;
  const names = Object.keys(found.steps);
  if (names.length === 0) throw wrong('it has no steps');
  if (names.length > STEPS_MAX) throw wrong(`it has ${names.length} steps, and may have ${STEPS_MAX}`);
  const heads = new Set(['input', 'item', ...names]);
  for (const [own, one] of Object.entries(found.steps)) {
    checkStep(own, one);
    checkItem(own, one);
    checkValues(own, one, heads);
  }
  checkOrder(found);
  return found;
}

function checkStep(own: string, { task, each, parallel, failuresMax, envFrom }: Step): void {
  if (!NAME.test(own)) throw wrong(`${JSON.stringify(own)} is no name of a step: use ${NAME_RULE}`);
  if (each === undefined && (parallel ?? failuresMax) !== undefined) {
    const alone = parallel === undefined ? 'failuresMax' : 'parallel';
    throw wrong(`step ${own} has "${alone}", but no "each" to go with it`);
  }
  if (own === 'input' || own === 'item') throw wrong(`"${own}" cannot be the name of a step: it means something else`);
  if (envFrom !== undefined && 'handler' in task) {
    throw wrong(`step ${own} has "envFrom", which is for commands: write { $from: … } into the payload`);
  }
  if ('id' in task) throw wrong(`step ${own} gives its task an id: those follow from the workflow's`);
}

/** Elsewhere it would stand for nothing, without a word. */
function checkItem(own: string, { task, when, each, envFrom = {} }: Step): void {
  const ofTask = [payloadIn(task).payload, ...Object.values(envFrom).map(($from) => ({ $from }))];
  const withoutItem = [when?.value, each, ...(each === undefined ? ofTask : [])];
  if (![...headsIn(withoutItem)].includes('item')) return;
  throw wrong(`step ${own} refers to "item", which is known only to the task of a step with "each"`);
}

/** Whoever forgets the braces of a reference has written a text. */
function checkValues(own: string, { when, each }: Step, heads: ReadonlySet<string>): void {
  for (const [name, value] of Object.entries({ 'when.value': when?.value, each })) {
    if (typeof value !== 'string' || /\s/.test(value) || !heads.has(headOf(value))) continue;
    throw wrong(`step ${own} has the text "${value}" for "${name}": write { $from: ${value} }`);
  }
  if (each === undefined || typeof each === 'string' || Array.isArray(each) || isReference(each)) return;
  throw wrong(`"each" of step ${own} must be a list, lines of text or { $from: … }`);
}

function checkOrder(found: Workflow): void {
  const parents = parentsIn(found);
  const names = [...parents.keys()];
  const requireSteps = (who: string, needed: readonly string[]) => {
    const unknown = needed.find((one) => !parents.has(one));
    if (unknown !== undefined) throw wrong(`${who} needs "${unknown}", which is no step${meant(unknown, names)}`);
  };
  requireSteps(
    'its result',
    [...headsIn(found.result)].filter((head) => head !== 'input'),
  );
  for (const [own, needed] of parents) {
    requireSteps(`step ${own}`, needed);
    const { run = 'succeeded' } = found.steps[own] ?? {};
    if (needed.length === 0 && run !== 'succeeded')
      throw wrong(`step ${own} has "run: ${run}", but waits for no step: add "after"`);
  }
  const circle = circleIn(parents);
  if (circle !== undefined) throw wrong(`its steps wait for each other: ${circle.join(' → ')}`);
}

function wordsFor(issues: readonly z.core.$ZodIssue[]): string {
  const issue = issues.find(({ code }) => code === 'unrecognized_keys') ?? issues[0];
  const path = issue?.path ?? [];
  const where = path.length === 0 ? '' : `${path.join('.')} `;
  if (issue?.code !== 'unrecognized_keys') return `${where}${issue?.message ?? 'is not valid'}`;
  const [key = ''] = issue.keys;
  return `${where}has "${key}", which is not known${meant(key, WORDS[path.length] ?? [])}`;
}

function meant(word: string, words: readonly string[]): string {
  const similar = nearest(word, words);
  return similar === undefined ? '' : `; did you mean "${similar}"?`;
}

function wrong(message: string): WorkflowError {
  return new WorkflowError({ code: 'invalid_workflow' }, message);
}
