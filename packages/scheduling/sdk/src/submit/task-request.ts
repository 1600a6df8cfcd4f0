import {
  isLabel,
  isLimitKey,
  isQueueName,
  isTag,
  isTaskId,
  KEYS_MAX,
  LABEL_RULE,
  LABELS_MAX,
  LIMIT_KEY_RULE,
  listExplicitOptions,
  MEMORY_MB_MAX,
  PRIORITY_MAX,
  QUEUE_NAME_RULE,
  RETRIES_MAX,
  type RetryPolicy,
  SPEC_DEFAULTS,
  sortTags,
  TAG_RULE,
  TAGS_MAX,
  type Tags,
  type TaskId,
  type TaskSpec,
  validateSpec,
  type Work,
} from '@reeve/tasks';
import { withDebounce } from '../options/debounce.ts';
import { resolveOptions } from '../options/resolve-options.ts';
import type { SubmitOptions } from '../options/submit-options.ts';
import { shown } from './argument-checks.ts';
import { invalid, within } from './invalid-task.ts';
import { notifyOf } from './notify-url.ts';
import { uniqueOf } from './unique-options.ts';

/** A task for a handler, by name. */
export interface HandlerRequest extends SubmitOptions {
  readonly handler: string;
  /** Anything that JSON can carry; null unless given. */
  readonly payload?: unknown;
}

/** A task that runs a command, without a shell unless `shell` is given. */
export interface CommandRequest extends SubmitOptions {
  /** The program and its arguments; with `shell`, the arguments `$0 $1 …` of the line. */
  readonly argv: readonly string[];
  readonly cwd?: string;
  readonly env?: Readonly<Record<string, string>>;
  /** A line for `/bin/sh -c`. */
  readonly shell?: string;
}

/** A task to submit: for a handler, or a command. The id, unless given, is made when it is submitted. */
export type TaskRequest = HandlerRequest | CommandRequest;

interface Abortable {
  /** Fires to give up submitting: the task may have been submitted or not. */
  readonly signal?: AbortSignal | undefined;
}

/** Options of submitting a task for a handler: when, where and how often it runs. */
export type SubmitHandlerOptions = SubmitOptions & Abortable;

/** Options of submitting a command. */
export type SubmitCommandOptions = Omit<CommandRequest, 'argv'> & Abortable;

/** The specification of a new task, with every default filled in. Throws `invalid_task` when something is not legal. */
export function buildSpec(request: TaskRequest, now: number): TaskSpec {
  if (typeof request !== 'object' || request === null)
    throw invalid(`Invalid task ${shown(request)}.`, 'Pass an object with "handler" or "argv".');
  const task = resolveOptions(request) as TaskRequest;
  const work = workOf(task);
  const plain: TaskSpec = {
    work,
    queue: queueOf(task.queue ?? SPEC_DEFAULTS.queue),
    priority: within(task.priority ?? SPEC_DEFAULTS.priority, {
      name: 'priority',
      min: -PRIORITY_MAX,
      max: PRIORITY_MAX,
    }),
    notBefore: toNotBefore(task, now),
    timeoutMs: duration(task.timeoutMs ?? SPEC_DEFAULTS.timeoutMs, 'timeoutMs'),
    retry: policyOf(task),
    repeat: task.repeat ?? SPEC_DEFAULTS.repeat,
    submittedAt: now,
  };
  if (task.trace !== undefined && task.trace !== 'link' && task.trace !== 'child')
    throw invalid(`trace is ${shown(task.trace)}, but must be "link" or "child"`);
  const more = moreOf(task, work);
  const full = more === undefined ? plain : { ...plain, ...more };
  const spec = task.debounce === undefined ? full : withDebounce(full, task);
  return checked(work.kind === 'handler' ? markExplicit(spec, task) : spec);
}

/** Records options such as `retries: 0`, so that the handler's defaults do not replace them. */
function markExplicit(spec: TaskSpec, { retries, backoffMs, backoffMaxMs, timeoutMs }: TaskRequest): TaskSpec {
  if ((retries ?? backoffMs ?? backoffMaxMs ?? timeoutMs) === undefined) return spec;
  const explicit = listExplicitOptions({ retries, backoffMs, backoffMaxMs, timeoutMs });
  return explicit.length === 0 ? spec : { ...spec, explicit };
}

/** What few tasks ask for. A spread costs more than all else here, and most tasks have none of it. */
function moreOf(task: TaskRequest, work: Work): Partial<TaskSpec> | undefined {
  const { keys, unique, on, memoryMb, tags, notify, retryOf } = task;
  // Whoever says null finds out below what that means.
  const isPlain = keys === undefined && unique === undefined && on === undefined && memoryMb === undefined;
  if (isPlain && tags === undefined && notify === undefined && retryOf === undefined) return undefined;
  const found = { ...tagsOf(tags), ...notifyOf(notify), ...repeatedBy(task) };
  return { ...keysOf(keys ?? []), ...uniqueOf(unique, work), ...demandsOf(task), ...found };
}

function repeatedBy({ id, retryOf }: TaskRequest): Pick<TaskSpec, 'retryOf'> {
  if (retryOf === undefined) return {};
  if (retryOf !== id) return { retryOf: taskIdOf(retryOf) };
  throw invalid('a task cannot repeat itself', 'Leave the id out, or use "reeve tasks retry" to run that one again.');
}

function checked(spec: TaskSpec): TaskSpec {
  // Whoever has no types finds out here, not when the task has failed.
  const fault = validateSpec(spec);
  if (fault !== undefined) throw invalid(fault.replace(/^work\./, ''));
  return spec;
}

/** `text` as a task id. Throws `invalid_task` when it is none. */
export function taskIdOf(text: string): TaskId {
  if (typeof text === 'string' && isTaskId(text)) return text;
  throw invalid(`"${text}" is not a task id`, 'A task id is a UUID version 7 in lower case, as submit prints it.');
}

function workOf(task: TaskRequest): Work {
  if ('handler' in task) {
    if (task.handler === '') throw invalid('the name of the handler is empty');
    return { kind: 'handler', handler: task.handler, payload: payloadOf(task.payload) };
  }
  if (task.argv?.length === 0 && task.shell === undefined) throw invalid('the command is empty');
  return {
    kind: 'command',
    argv: task.argv,
    ...(task.cwd === undefined ? {} : { cwd: task.cwd }),
    ...(task.env === undefined ? {} : { env: variablesOf(task.env) }),
    ...(task.shell === undefined ? {} : { shell: task.shell }),
  };
}

/** JSON leaves these out without a word. */
function payloadOf(payload: unknown): unknown {
  if (typeof payload !== 'function' && typeof payload !== 'symbol') return payload ?? null;
  throw invalid(`a ${typeof payload} cannot be the payload: JSON does not carry it`);
}

/** Without those that are `undefined`, as in `{ ...process.env, DEBUG: undefined }`: they are not set. */
function variablesOf(env: Readonly<Record<string, string>>): Readonly<Record<string, string>> {
  const isPlain = typeof env === 'object' && env !== null && !(Symbol.iterator in env);
  return isPlain ? Object.fromEntries(Object.entries(env).filter(([, value]) => value !== undefined)) : env;
}

function queueOf(queue: string): string {
  if (isQueueName(queue)) return queue;
  throw invalid(`"${queue}" is not a queue`, `Use ${QUEUE_NAME_RULE}.`);
}

function keysOf(keys: readonly string[]): Pick<TaskSpec, 'keys'> {
  if (!Array.isArray(keys)) throw invalid(`keys is ${shown(keys)}, but must be an array`);
  const wrong = keys.find((key) => !isLimitKey(key));
  if (wrong !== undefined) throw invalid(`${JSON.stringify(wrong)} is not a key`, `A key is ${LIMIT_KEY_RULE}.`);
  const different = [...new Set(keys)];
  if (different.length > KEYS_MAX) throw invalid(`a task has at most ${KEYS_MAX} keys, not ${different.length}`);
  return different.length === 0 ? {} : { keys: different };
}

function demandsOf({ on, memoryMb }: TaskRequest): Pick<TaskSpec, 'on' | 'memoryMb'> {
  return {
    ...(on !== undefined && labelsOf(on)),
    ...(memoryMb !== undefined && { memoryMb: within(memoryMb, { name: 'memoryMb', min: 1, max: MEMORY_MB_MAX }) }),
  };
}

function labelsOf(on: Readonly<Record<string, string>>): Pick<TaskSpec, 'on'> {
  if (typeof on !== 'object' || on === null || Symbol.iterator in on)
    throw invalid(`on is ${shown(on)}, but must be an object of labels`, "Say it like { zone: 'a' }.");
  // In one order, whoever writes them: tasks that ask for the same wait together.
  const labels = Object.entries(on).toSorted(([a], [b]) => (a < b ? -1 : 1));
  const wrong = labels.find(([name, value]) => !isLabel(name, value));
  if (wrong !== undefined)
    throw invalid(`on: ${JSON.stringify(wrong[0])} is ${shown(wrong[1])}, and no label`, `A label is ${LABEL_RULE}.`);
  if (labels.length > LABELS_MAX) throw invalid(`a task asks for at most ${LABELS_MAX} labels, not ${labels.length}`);
  return labels.length === 0 ? {} : { on: Object.fromEntries(labels) };
}

/** What a task is found by. Throws `invalid_task` when something is no tag. */
export function tagsOf(tags: Tags = {}): Pick<TaskSpec, 'tags'> {
  if (typeof tags !== 'object' || tags === null || Symbol.iterator in tags)
    throw invalid(`tags is ${shown(tags)}, but must be an object of texts`, "Say it like { customer: '42' }.");
  const all = Object.entries(tags);
  const wrong = all.find(([name, value]) => !isTag(name, value));
  if (wrong !== undefined)
    throw invalid(`tags: ${JSON.stringify(wrong[0])} is ${shown(wrong[1])}, and no tag`, tagAdvice(wrong[1]));
  if (all.length > TAGS_MAX) throw invalid(`a task has at most ${TAGS_MAX} tags, not ${all.length}`);
  return all.length === 0 ? {} : { tags: sortTags(all) };
}

function tagAdvice(value: unknown): string {
  return typeof value === 'number' ? `Make it a text: '${value}'.` : `A tag is ${TAG_RULE}.`;
}

function policyOf(task: TaskRequest): RetryPolicy {
  const { retries = 0, backoffMs, backoffMaxMs } = task;
  if (retries === 0 && backoffMs === undefined && backoffMaxMs === undefined) return SPEC_DEFAULTS.retry;
  if (task.repeat === 'once' && retries > 0)
    throw invalid('a task that runs once cannot have retries', 'Leave one of the two out.');
  return {
    attemptsMax: within(retries, { name: 'retries', min: 0, max: RETRIES_MAX }) + 1,
    backoffMs: duration(backoffMs ?? SPEC_DEFAULTS.retry.backoffMs, 'backoffMs'),
    // Whoever asks for a longer first wait gets it.
    backoffMaxMs: duration(backoffMaxMs ?? Math.max(SPEC_DEFAULTS.retry.backoffMaxMs, backoffMs ?? 0), 'backoffMaxMs'),
  };
}

/** The last moment that a date can say, milliseconds since the epoch. */
const DATE_MS_MAX = 8.64e15;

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
    `Invalid runAt ${shown(runAt)}.`,
    "Use a Date, milliseconds since the epoch, or a time with an offset, such as '2030-01-31T09:00:00+01:00'.",
  );
}

/** A time without an offset would depend on the time zone of whichever process reads it. */
const ISO_TIME = /^(\d{4}-\d\d-\d\d)[T ](\d\d:\d\d(?::\d\d(?:\.\d+)?)?) ?(Z|[+-]\d\d:?\d\d)$/i;
/** Earlier than this, a number is more likely seconds or a date written as digits than milliseconds. */
const TIMESTAMP_MS_MIN = 1e11;

function toTimestamp(time: Date | number | string): number | undefined {
  if (typeof time !== 'string') {
    const at = time instanceof Date ? time.getTime() : time;
    return Number.isInteger(at) && (time instanceof Date || at >= TIMESTAMP_MS_MIN) && at <= DATE_MS_MAX
      ? at
      : undefined;
  }
  const [, day, clock, offset = ''] = ISO_TIME.exec(time.trim()) ?? [];
  const at = Date.parse(`${day}T${clock}${offset.toUpperCase()}`);
  // Date.parse() turns 30 February into a day in March.
  return Number.isNaN(at) || !new Date(`${day}T00:00Z`).toISOString().startsWith(`${day}`) ? undefined : at;
}

function duration(ms: number, name: string): number {
  return within(ms, { name, min: 0, max: Number.MAX_SAFE_INTEGER });
}
