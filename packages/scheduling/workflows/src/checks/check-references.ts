import { isRecord, nearest } from '@reeve/base';
import { listComparisons, listOperands } from '../condition.ts';
import { commandField, findTarget, listPaths, listStepPaths, listTaskValues, viewFrom } from '../dependencies.ts';
import { isReference, pathRoot, referencesItem } from '../reference.ts';
import { quote, suggest } from '../schema.ts';
import { isCommandStep, isFanOutTask, STATUS_FIELDS } from '../steps/step-outcome.ts';
import { isConcat, isDynamic, mapDynamicFields } from '../task-template.ts';
import { isWaitStep, SIGNAL_FIELDS } from '../wait-step.ts';
import { type AnyStep, invalidWorkflow, type Step, type Workflow } from '../workflow.ts';

const COMMAND_FIELDS = ['stdout', 'stderr', 'exitCode', 'stdoutTruncated', 'stderrTruncated'];
const SCHEDULE_FIELDS = ['name', 'at', 'previousAt'];
const SHELL = /(^|\/)(a|ba|da|k|mk|z|fi|c|tc)?sh$/;

/** Rejects references that are mistyped, misplaced or can never resolve. @throws WorkflowError */
export function checkReferences(workflow: Workflow): void {
  const roots = new Set(['input', 'item', 'steps', 'schedule', ...Object.keys(workflow.steps)]);
  for (const [name, step] of Object.entries(workflow.steps)) {
    const subject = `Step ${name}`;
    checkSyntax([listTaskValues(step), listOperands(step.when)], subject, roots);
    checkBarePaths(step, subject, workflow);
    checkItemUse(step, subject, workflow);
    if (!isWaitStep(step)) {
      checkTaskFields(step, subject);
      checkArguments(step, subject);
    }
    for (const path of listStepPaths(step)) checkPath(path, subject, viewFrom(step, workflow));
  }
  const subject = 'The result';
  checkSyntax(workflow.result, subject, roots);
  if (referencesItem(workflow.result)) throw invalidWorkflow('The result cannot reference "item".');
  for (const path of listPaths(workflow.result)) checkPath(path, subject, workflow);
}

/** An object that almost is a reference would otherwise be passed on as data. */
function checkSyntax(value: unknown, subject: string, roots: ReadonlySet<string>): void {
  if (typeof value !== 'object' || value === null) return;
  const problem = isRecord(value) && !isReference(value) ? findTypo(value, roots) : undefined;
  if (problem !== undefined) {
    throw invalidWorkflow(
      `${subject} has an invalid reference: ${problem}. Example: { $from: input.width, default: 200 }.`,
    );
  }
  for (const part of Object.values(value)) checkSyntax(part, subject, roots);
}

function findTypo(object: Readonly<Record<string, unknown>>, roots: ReadonlySet<string>): string | undefined {
  const isPath = (value: unknown) => typeof value === 'string' && roots.has(pathRoot(value));
  const keys = Object.keys(object);
  if (!('$from' in object)) {
    // `{ $from:list }` without a space is a single key in YAML.
    const typo = keys.find((key) => /^\$from:/.test(key) || (isSimilarToFrom(key) && isPath(object[key])));
    return typo === undefined ? undefined : `unknown key ${quote(typo)}`;
  }
  const extra = keys.find((key) => key !== '$from' && key !== 'default');
  if (extra === undefined) return '"$from" must be a string';
  const isIntended = isPath(object.$from) || nearest(extra, ['default']) !== undefined;
  return isIntended ? `unknown key ${quote(extra)} beside "$from"` : undefined;
}

function isSimilarToFrom(key: string): boolean {
  return /^\$(f[a-z]{2,4}|rom)$/i.test(key) && nearest(key, ['$from']) !== undefined && key !== '$floor';
}

/** A path without `{ $from: … }` is a plain string. */
function checkBarePaths({ when, each }: AnyStep, subject: string, { steps }: Workflow): void {
  const tested = listComparisons(when).map(({ value }) => ['when.value', value] as const);
  for (const [field, value] of [...tested, ['each', each] as const]) {
    if (typeof value !== 'string' || /\s/.test(value)) continue;
    const root = pathRoot(value);
    if (!Object.hasOwn(steps, root) && !/^(input|item)$/.test(root) && !/^(steps|schedule)\./.test(value)) continue;
    const path = value.slice(0, 200);
    throw invalidWorkflow(`${subject} has the plain string "${path}" in "${field}". Write { $from: ${path} }.`);
  }
  if (each === undefined || typeof each === 'string' || Array.isArray(each) || isReference(each)) return;
  throw invalidWorkflow(
    `${subject}: "each" must be a list, lines of text or a reference such as { $from: input.files }.`,
  );
}

function checkItemUse(step: AnyStep, subject: string, { steps }: Workflow): void {
  const field = (['each', 'parallel'] as const).find((key) => referencesItem(step[key]));
  if (field !== undefined) throw invalidWorkflow(`${subject} cannot reference "item" in "${field}".`);
  const { each } = step.undoes === undefined ? step : (steps[step.undoes] as AnyStep);
  if (each === undefined && listStepPaths(step).some((path) => pathRoot(path) === 'item'))
    throw invalidWorkflow(`${subject} references "item", which requires "each".`);
}

function checkTaskFields({ task }: Step, subject: string): void {
  const { payload: _, ...rest } = mapDynamicFields(task, (value, field) => {
    const isPart = (part: unknown) => typeof part === 'string' || typeof part === 'number' || isReference(part);
    if (!isConcat(value) || value.$concat.every(isPart)) return '';
    throw invalidWorkflow(`${subject}: "$concat" in ${field} takes only strings, numbers and references.`);
  });
  for (const [field, value] of Object.entries(rest)) {
    if (!isDynamic(value) && listPaths(value).length === 0) continue;
    if (field === 'shell') throw shellInjection(subject);
    throw invalidWorkflow(
      `${subject} has a reference in "${field}". A reference can be in the payload, or be cwd, fairnessKey, the unique key or one entry of argv, env, keys, tags or on.`,
    );
  }
}

/** A referenced value is data: it may be neither the program nor the script of a shell. */
function checkArguments({ task: { argv, shell } }: Step, subject: string): void {
  if (!Array.isArray(argv) || shell !== undefined) return;
  if (isDynamic(argv[0]))
    throw invalidWorkflow(`${subject} has a reference as its program. argv must start with a string.`);
  const shellAt = argv.findIndex((argument) => typeof argument === 'string' && SHELL.test(argument));
  const rest: readonly unknown[] = shellAt < 0 ? [] : argv.slice(shellAt + 1);
  // The script is the first argument that is not an option or the value of `-o`.
  const isOption = (argument: unknown) => typeof argument === 'string' && /^[-+]/.test(argument);
  const scriptAt = rest.findIndex((argument, at) => !isOption(argument) && !/^[-+]\w*o$/i.test(String(rest[at - 1])));
  const hasScript = rest.slice(0, scriptAt).some((argument) => /^-[a-z]*c[a-z]*$/i.test(String(argument)));
  if (hasScript && isDynamic(rest[scriptAt])) throw shellInjection(subject);
}

function shellInjection(subject: string): Error {
  return invalidWorkflow(
    `${subject} has a reference in a shell script, where the value would run as code. Pass it as a variable: { shell: 'gzip "$FILE"', env: { FILE: { $from: item } } }.`,
  );
}

function checkPath(path: string, subject: string, workflow: Workflow): void {
  const target = findTarget(path, workflow);
  const requireField = (field: string | undefined, fields: readonly string[], advice = '') => {
    if (field === undefined || fields.includes(field)) return;
    throw invalidWorkflow(
      `${subject} references ${quote(path)}, which cannot exist. Available keys: ${fields.join(', ')}.${advice}`,
    );
  };
  if (target === undefined)
    return pathRoot(path) === 'schedule' ? requireField(path.split('.')[1], SCHEDULE_FIELDS) : undefined;
  const step = Object.hasOwn(workflow.steps, target.step) ? workflow.steps[target.step] : undefined;
  if (step === undefined) {
    const hint = suggest(target.step, [...Object.keys(workflow.steps), 'input']);
    throw invalidWorkflow(`${subject} references the unknown step ${quote(target.step)}.${hint}`);
  }
  if (target.part === 'status') return requireField(target.keys[0], STATUS_FIELDS);
  if (isWaitStep(step)) {
    if (step.signal !== undefined) return requireField(target.keys[0], SIGNAL_FIELDS);
    throw invalidWorkflow(
      `${subject} references ${quote(path)}, but a sleep has no result. Use "after: ${target.step}".`,
    );
  }
  if (!isCommandStep(step) || isFanOutTask(step)) return;
  const field = commandField(target, step);
  if (step.output === 'json') return requireField(field, [...COMMAND_FIELDS, 'json']);
  requireField(field, COMMAND_FIELDS, field === 'json' ? ` Add "output: json" to step ${target.step}.` : '');
}
