import { copyArgument, DURATION_MS_MAX, findTimeAdvice } from '@reeve/base';
import {
  FAIRNESS_KEY_RULE,
  findNamedKeys,
  hasDeadline,
  isFairnessKey,
  isLabel,
  isLimitKey,
  isQueueName,
  isTag,
  isWorkflow,
  KEYS_MAX,
  LABEL_RULE,
  LABELS_MAX,
  LIMIT_KEY_RULE,
  listExplicitOptions,
  MEMORY_MB_MAX,
  NEEDS_MAX,
  NOTIFY_URL_MAX,
  omitZeros,
  PRIORITY_MAX,
  parseGivenResources,
  QUEUE_NAME_RULE,
  RATE_AMOUNT_MAX,
  RETRIES_MAX,
  type RetryPolicy,
  SPEC_DEFAULTS,
  sortTags,
  TAG_RULE,
  TAGS_MAX,
  type Tags,
  type TaskSpec,
  validateSpec,
  type Work,
} from '@reeve/tasks';
import { findPathProblem } from '@reeve/tasks/sensitive';
import { requireKeyId } from '../encryption/keyring.ts';
import { withDebounce } from '../options/debounce.ts';
import { isFanOut, parseShard, toFanOutRequest } from '../options/fan-out.ts';
import { withKeepOrder } from '../options/keep-order.ts';
import { resolveOptions, WORK_FIELDS } from '../options/resolve-options.ts';
import { parseRetain } from '../options/retain.ts';
import type { SubmitOptions, TaskOptions } from '../options/submit-options.ts';
import type { TemporalOptions } from '../options/temporal-types.ts';
import { invalid, quoteValue, within } from './argument-checks.ts';
import { taskIdOf } from './task-id.ts';
import { DATE_MS_MAX, toTimestamp } from './timestamp.ts';
import { parseUnique } from './unique-options.ts';

/** A task for a handler that is given by name. */
export interface HandlerRequest extends SubmitOptions {
  readonly handler: string;
  /** Any value that can be stored. Default: null. */
  readonly payload?: unknown;
}

/** A task that runs a command. No shell is involved unless `shell` is set. */
export interface CommandRequest extends SubmitOptions {
  /** The program and its arguments. With `shell`, the values of `$0`, `$1` and so on. */
  readonly argv: readonly string[];
  readonly cwd?: string;
  readonly env?: Readonly<Record<string, string>>;
  /** A command line for `/bin/sh -c`. */
  readonly shell?: string;
}

/** A task to submit: a handler call or a command. */
export type TaskRequest = HandlerRequest | CommandRequest;

interface Abortable {
  /** Aborts the submit. The task may or may not have been stored. */
  readonly signal?: AbortSignal | undefined;
}

/** The options for submitting a task for a handler. */
export type SubmitHandlerOptions = SubmitOptions & Abortable;

/** The options for submitting a command. */
export type SubmitCommandOptions = Omit<CommandRequest, 'argv'> & Abortable;

/** Validates a request and fills in the defaults. @throws ReeveError `invalid_task` */
export function buildSpec(request: TaskRequest, now: number): TaskSpec {
  if (typeof request !== 'object' || request === null)
    throw invalid(`Invalid task ${quoteValue(request)}.`, 'Pass an object with "handler" or "argv".');
  const task = resolveOptions(request) as TaskRequest;
  const work = parseWork(task);
  const plain: TaskSpec = {
    work,
    queue: parseQueue(task.queue ?? SPEC_DEFAULTS.queue),
    priority: within(task.priority ?? SPEC_DEFAULTS.priority, {
      name: 'priority',
      min: -PRIORITY_MAX,
      max: PRIORITY_MAX,
    }),
    notBefore: toNotBefore(task, now),
    timeoutMs: duration(task.timeoutMs ?? SPEC_DEFAULTS.timeoutMs, 'timeoutMs'),
    retry: parseRetryPolicy(task),
    repeat: task.repeat ?? SPEC_DEFAULTS.repeat,
    submittedAt: now,
  };
  if (task.trace !== undefined && task.trace !== 'link' && task.trace !== 'child')
    throw invalid(`Invalid trace ${quoteValue(task.trace)}.`, 'Use "link" or "child".');
  const absolute = task.runAt !== undefined && plain.notBefore !== 0 ? ({ isAbsolute: true } as const) : undefined;
  const { encryptionKeyId: keyId } = task;
  const encrypted =
    keyId === undefined ? undefined : { encryptionKeyId: requireKeyId(keyId, '`encryptionKeyId`', 'invalid_task') };
  const full = Object.assign(plain, absolute, encrypted, parseRareOptions(task, work));
  const spec = withKeepOrder(task.debounce === undefined ? full : withDebounce(full, task), task);
  const valid = validated(work.kind === 'handler' ? markExplicit(spec, task) : spec);
  return isFanOut(task) ? buildSpec(toFanOutRequest(task, work), now) : valid;
}

/** Records options such as `retries: 0`, so that the handler's defaults do not replace them. */
function markExplicit(spec: TaskSpec, task: TaskRequest): TaskSpec {
  const { retries, backoffMs, backoffMaxMs, timeoutMs, repeat, keepOrder } = task;
  const explicit: string[] =
    (retries ?? backoffMs ?? backoffMaxMs ?? timeoutMs) === undefined
      ? []
      : [...listExplicitOptions({ retries, backoffMs, backoffMaxMs, timeoutMs })];
  if (repeat === 'repeatable') explicit.push('repeat');
  if (keepOrder !== undefined) explicit.push('keepOrder');
  if (task.queue === SPEC_DEFAULTS.queue) explicit.push('queue');
  if (task.priority === SPEC_DEFAULTS.priority) explicit.push('priority');
  if (task.cost !== undefined && spec.cost === undefined) explicit.push('cost');
  if (task.on !== undefined && spec.on === undefined) explicit.push('on');
  if (task.needs !== undefined && spec.needs === undefined) explicit.push('needs');
  if (task.tags !== undefined && spec.tags === undefined) explicit.push('tags');
  if (task.retain !== undefined && spec.retainMs === undefined) explicit.push('retainMs');
  // Readers give a task with a deadline a `notBefore` of their own.
  if ((task.delayMs ?? task.runAt) !== undefined && (spec.notBefore === 0 || hasDeadline(spec)))
    explicit.push('delayMs');
  if (task.eachHost === false) explicit.push('eachHost');
  if (task.trace === 'link') explicit.push('trace');
  return explicit.length === 0 ? spec : { explicit, ...spec };
}

/** Parses the rare options. Most tasks have none, and an object spread would dominate the cost of a submit. */
function parseRareOptions(task: TaskRequest, work: Work): Partial<TaskSpec> | undefined {
  const { keys, unique, on, memoryMb, tags, notify, retryOf, fairnessKey } = task;
  // A null value passes this test and is rejected by its parser.
  const isPlain = keys === undefined && unique === undefined && on === undefined && memoryMb === undefined;
  const fair = fairnessKey === undefined ? undefined : { fairnessKey: parseFairnessKey(fairnessKey) };
  const hasLimits =
    task.cost !== undefined ||
    task.retain !== undefined ||
    task.sensitive !== undefined ||
    task.needs !== undefined ||
    task.shard !== undefined ||
    task.startWithinMs !== undefined ||
    task.deadlineMs !== undefined;
  if (isPlain && !hasLimits && tags === undefined && notify === undefined && retryOf === undefined) return fair;
  const found = { ...parseTags(tags), ...parseNotify(notify), ...parseRetryOf(task) };
  return Object.assign(
    parseKeys(keys ?? []),
    parseCost(task),
    parseRetain(task.retain),
    parseSensitive(task.sensitive, work),
    parseDeadlines(task),
    parseNeeds(task.needs, work),
    parseShard(task),
    parseUnique(unique, work),
    parseDemands(task),
    found,
    fair,
  );
}

function parseFairnessKey(key: unknown): string {
  if (isFairnessKey(key)) return key;
  const advice = typeof key === 'number' ? 'Use a string, or an integer below 2^53.' : `Use ${FAIRNESS_KEY_RULE}.`;
  throw invalid(`Invalid fairness key ${quoteValue(key)}.`, advice);
}

function parseDeadlines({ startWithinMs, deadlineMs }: TaskRequest): Pick<TaskSpec, 'startWithinMs' | 'deadlineMs'> {
  const parse = (ms: number, name: string) => within(ms, { name, min: 1, max: DURATION_MS_MAX });
  return {
    ...(startWithinMs !== undefined && { startWithinMs: parse(startWithinMs, 'startWithinMs') }),
    ...(deadlineMs !== undefined && { deadlineMs: parse(deadlineMs, 'deadlineMs') }),
  };
}

function parseRetryOf({ id, retryOf }: TaskRequest): Pick<TaskSpec, 'retryOf'> {
  if (retryOf === undefined) return {};
  if (retryOf !== id) return { retryOf: taskIdOf(retryOf) };
  throw invalid('A task cannot be a rerun of itself.', 'Omit "id", or use "reeve tasks retry" to run that task again.');
}

function validated(spec: TaskSpec): TaskSpec {
  // Callers without type checking get the error at submit time, not as a failed task.
  const problem = validateSpec(spec);
  if (problem !== undefined) throw invalid(problem.replace(/^work\./, ''));
  return spec;
}

function parseWork(task: TaskRequest): Work {
  const [kind, other] = 'handler' in task ? (['handler', 'command'] as const) : (['command', 'handler'] as const);
  const foreign = WORK_FIELDS[other].find((field) => Reflect.get(task, field) !== undefined);
  if (foreign !== undefined) throw invalid(`The task of a ${kind} cannot have "${foreign}".`, `It is for a ${other}.`);
  if ('handler' in task) {
    if (task.handler === '') throw invalid('The handler name is empty.');
    return { kind: 'handler', handler: task.handler, payload: task.payload ?? null };
  }
  if (task.argv?.length === 0 && task.shell === undefined)
    throw invalid('The command is empty.', 'Give "argv" or "shell".');
  return {
    kind: 'command',
    argv: copyArgument(task.argv),
    ...(task.cwd === undefined ? {} : { cwd: task.cwd }),
    ...(task.env === undefined ? {} : { env: parseEnv(task.env) }),
    ...(task.shell === undefined ? {} : { shell: task.shell }),
  };
}

/** Drops undefined variables, as in `{ ...process.env, DEBUG: undefined }`. */
function parseEnv(env: Readonly<Record<string, string>>): Readonly<Record<string, string>> {
  return isDictionary(env) ? Object.fromEntries(Object.entries(env).filter(([, value]) => value !== undefined)) : env;
}

/** Whether `Object.entries` lists the content of a value, which it does not for an array or a map. */
function isDictionary(value: unknown): boolean {
  return typeof value === 'object' && value !== null && !(Symbol.iterator in value);
}

function parseQueue(queue: string): string {
  if (isQueueName(queue)) return queue;
  throw invalid(`Invalid queue name ${quoteValue(queue)}.`, `Use ${QUEUE_NAME_RULE}.`);
}

function parseKeys(keys: readonly string[]): Pick<TaskSpec, 'keys'> {
  if (!Array.isArray(keys))
    throw invalid(`keys must be an array; got ${quoteValue(keys)}.`, "Example: ['customer:42'].");
  const invalidItem = keys.find((key) => !isLimitKey(key));
  if (invalidItem !== undefined)
    throw invalid(`Invalid concurrency key ${quoteValue(invalidItem)}.`, `Use ${LIMIT_KEY_RULE}.`);
  const distinct = [...new Set(keys)];
  if (distinct.length > KEYS_MAX) throw invalid(`A task can have at most ${KEYS_MAX} keys; got ${distinct.length}.`);
  return distinct.length === 0 ? {} : { keys: distinct };
}

function parseDemands({ on, memoryMb }: TaskRequest): Pick<TaskSpec, 'on' | 'memoryMb'> {
  return {
    ...(on !== undefined && parseLabels(on)),
    ...(memoryMb !== undefined && { memoryMb: within(memoryMb, { name: 'memoryMb', min: 1, max: MEMORY_MB_MAX }) }),
  };
}

function parseLabels(on: Readonly<Record<string, string>>): Pick<TaskSpec, 'on'> {
  if (!isDictionary(on))
    throw invalid(`on must be an object of labels; got ${quoteValue(on)}.`, "Example: { zone: 'a' }.");
  // Sorted, so that tasks with the same labels share a ready queue.
  const labels = Object.entries(on).toSorted(([a], [b]) => (a < b ? -1 : 1));
  for (const [name, value] of labels)
    if (!isLabel(name, value))
      throw invalid(`Invalid label ${quoteValue(name)} with the value ${quoteValue(value)}.`, `Use ${LABEL_RULE}.`);
  if (labels.length > LABELS_MAX)
    throw invalid(`A task can require at most ${LABELS_MAX} labels; got ${labels.length}.`);
  return labels.length === 0 ? {} : { on: Object.fromEntries(labels) };
}

/** Validates and sorts tags. @throws ReeveError `invalid_task` */
export function parseTags(tags: Tags = {}): Pick<TaskSpec, 'tags'> {
  if (!isDictionary(tags))
    throw invalid(`tags must be an object of strings; got ${quoteValue(tags)}.`, "Example: { customer: '42' }.");
  const all = Object.entries(tags);
  for (const [name, value] of all)
    if (!isTag(name, value))
      throw invalid(`Invalid tag ${quoteValue(name)} with the value ${quoteValue(value)}.`, tagAdvice(value));
  if (all.length > TAGS_MAX) throw invalid(`A task can have at most ${TAGS_MAX} tags; got ${all.length}.`);
  return all.length === 0 ? {} : { tags: sortTags(all) };
}

function tagAdvice(value: unknown): string {
  return typeof value === 'number' ? `A tag must be a string, such as '${value}'.` : `Use ${TAG_RULE}.`;
}

function parseRetryPolicy(task: TaskRequest): RetryPolicy {
  const { retries = 0, backoffMs, backoffMaxMs } = task;
  if (retries === 0 && backoffMs === undefined && backoffMaxMs === undefined) return SPEC_DEFAULTS.retry;
  if (task.repeat === 'once' && retries > 0)
    throw invalid('An at-most-once task cannot have retries.', 'Remove "once" or "retries".');
  return {
    attemptsMax: within(retries, { name: 'retries', min: 0, max: RETRIES_MAX }) + 1,
    backoffMs: duration(backoffMs ?? SPEC_DEFAULTS.retry.backoffMs, 'backoffMs'),
    // An explicit first delay raises the default maximum.
    backoffMaxMs: duration(backoffMaxMs ?? Math.max(SPEC_DEFAULTS.retry.backoffMaxMs, backoffMs ?? 0), 'backoffMaxMs'),
  };
}

function toNotBefore({ delayMs = 0, runAt }: TaskRequest, now: number): number {
  if (runAt === undefined) {
    return delayMs === 0 || delayMs === null
      ? 0
      : now + within(delayMs, { name: 'delayMs', min: 0, max: DATE_MS_MAX - now });
  }
  if (delayMs !== 0) throw invalid('A task cannot have both "runAt" and "delay".', 'Remove one of them.');
  const at = toTimestamp(runAt);
  if (at !== undefined) return at > now ? at : 0;
  throw invalid(
    `Invalid runAt ${quoteValue(runAt)}.`,
    findTimeAdvice(runAt) ??
      "Use a Date, milliseconds since the epoch, or a time with an offset, such as '2030-01-31T09:00:00+01:00'.",
  );
}

function duration(ms: number, name: string): number {
  return within(ms, { name, min: 0, max: Number.MAX_SAFE_INTEGER });
}

/** The options of `reeve.submit()`. */
export interface SubmitArgument
  extends Omit<SubmitHandlerOptions, 'fairnessKey' | 'signal' | keyof TemporalOptions>,
    TemporalOptions {
  /**
   * With `unique`, `{ name, payload }` sends that signal to the durable task that holds the key, or else to the new task. An
   * `AbortSignal` aborts the submit; the task may or may not have been stored.
   */
  readonly signal?: AbortSignal | SubmitSignal | undefined;
  /** A tenant, such as `'acme'` or `42`. Tenants share the slots by weight. Child tasks inherit it. */
  readonly fairnessKey?: string | number;
}

/**
 * Whether the text is a valid webhook URL. Credentials are not allowed, because anyone who can read the task sees the
 * URL.
 */
export function isNotifyUrl(text: unknown): text is string {
  if (typeof text !== 'string' || text.length > NOTIFY_URL_MAX || !URL.canParse(text)) return false;
  const { protocol, username, password } = new URL(text);
  return /^https?:$/.test(protocol) && username === '' && password === '';
}

/** Validates and normalizes the `notify` option. @throws ReeveError `invalid_task` */
function parseNotify(notify: string | undefined): Pick<TaskSpec, 'notify'> {
  if (notify === undefined) return {};
  if (isNotifyUrl(notify)) return { notify: new URL(notify).href };
  const advice =
    `Use an HTTP(S) URL without credentials of at most ${NOTIFY_URL_MAX} characters, such as ` +
    'https://example.com/hook.';
  throw invalid(`Invalid \`notify\` URL ${quoteValue(notify)}.`, advice);
}

/** Validates the costs of a task whose keys are valid. @throws ReeveError `invalid_task` */
function parseCost({ cost, keys }: TaskOptions): Pick<TaskSpec, 'cost'> {
  if (cost === undefined) return {};
  if (!isDictionary(cost))
    throw invalid(`cost must be an object; got ${quoteValue(cost)}.`, "Example: { 'llm:acme': 1800 }.");
  const entries = Object.entries(cost).map(([name, amount]) => {
    if (findNamedKeys(name, keys).length === 0) {
      const advice = 'Add it to the keys of the task. A cost applies to the rate limit of a key.';
      throw invalid(`The task has a cost for ${quoteValue(name)}, but no such key.`, advice);
    }
    return [name, within(amount, { name: `The cost of ${name}`, min: 0, max: RATE_AMOUNT_MAX })] as const;
  });
  return entries.length === 0 ? {} : { cost: Object.fromEntries(entries) };
}

/** Converts the `needs` option to its stored form. @throws ReeveError `invalid_task` */
function parseNeeds(needs: unknown, work: Work): Pick<TaskSpec, 'needs'> {
  if (needs === undefined) return {};
  const parsed = parseGivenResources(needs, NEEDS_MAX);
  if ('problem' in parsed) throw invalid(`needs: ${parsed.problem}`);
  const amounts = omitZeros(parsed.value);
  if (Object.keys(amounts).length === 0) return {};
  if (isWorkflow({ work }))
    throw invalid(
      'A workflow cannot have "needs", because it only waits for its steps.',
      'Set it on the task of a step.',
    );
  return { needs: amounts };
}

/** Validates the option `sensitive`. @throws ReeveError `invalid_task` */
function parseSensitive(paths: readonly string[] | undefined, work: Work): Pick<TaskSpec, 'sensitive'> {
  if (paths === undefined) return {};
  const sensitive = Array.isArray(paths) ? [...new Set(paths)] : paths;
  const problem = findPathProblem(sensitive);
  if (problem !== undefined) throw invalid(problem.message, problem.advice);
  if (sensitive.length === 0) return {};
  if (work.kind === 'command')
    throw invalid(
      'A command has no payload, so it cannot have "sensitive".',
      'Let the command read its secrets itself.',
    );
  return { sensitive };
}

/** A signal for the task that holds the submit's `unique` key, or else for the new task. */
export interface SubmitSignal {
  readonly name: string;
  /** A value of up to 64 KiB. */
  readonly payload?: unknown;
  /** Makes a repetition of the call send nothing. Default: the task's `id`. */
  readonly id?: string;
  /** The sender, for the audit log. */
  readonly by?: string;
}
