import { messageOf, nearest } from '@reeve/base';
import type { SubmitOptions, TaskRequest } from '@reeve/sdk';
import * as z from 'zod';
import { quote } from '../cli-error.ts';
import { UNIQUE_SCOPES, UNIQUE_THENS, UNIQUE_WHILES } from '../commands/tasks/unique-options.ts';
import { defined } from './defined.ts';
import { DURATION_MS_MAX, parseDuration } from './duration.ts';
import { parseMemory } from './memory.ts';

/** A parsed value, or a problem phrased to follow the name of the input ("line 3 …"). */
export type Reading<T> = { readonly value: T } | { readonly problem: string };

/** A duration in a file: a string such as `5m`, or milliseconds. */
export const durationIn = amountIn(z.int().min(0).max(DURATION_MS_MAX), parseDuration);
/** A memory size in a file: a string such as `2G`, or MiB. */
export const memoryField = amountIn(z.int(), parseMemory);

/** Accepts a number, or a string that `parse` converts to one. */
function amountIn(number: z.ZodInt, parse: (text: string) => number) {
  return z.union([number, z.string()]).transform((value, context) => {
    if (typeof value === 'number') return value;
    try {
      return parse(value);
    } catch (error) {
      context.issues.push({ code: 'custom', message: messageOf(error), input: value });
      return z.NEVER;
    }
  });
}

// As in the SDK, word for word.
const unique = z
  .strictObject({
    key: z.string(),
    // biome-ignore lint/suspicious/noThenProperty: the option has this name, and is never a function.
    then: z.enum(UNIQUE_THENS).exactOptional(),
    while: z.enum(UNIQUE_WHILES).exactOptional(),
    scope: z.enum(UNIQUE_SCOPES).exactOptional(),
    forMs: z.int().exactOptional(),
    replaceWithinMs: z.int().exactOptional(),
  })
  .readonly();

const settings = {
  id: z.string().optional(),
  queue: z.string().optional(),
  priority: z.int().optional(),
  delay: durationIn.optional(),
  timeout: durationIn.optional(),
  retries: z.int().optional(),
  backoff: durationIn.optional(),
  once: z.boolean().optional(),
  keys: z.array(z.string()).optional(),
  unique: z.union([z.string(), unique], 'must be a key, or an object with one').optional(),
  on: z.record(z.string(), z.string('must be text: put it in quotes')).optional(),
  memory: memoryField.optional(),
  tags: z.record(z.string(), z.string('must be text: put it in quotes')).optional(),
  notify: z.string().optional(),
  retryOf: z.string().optional(),
  // As the SDK calls them.
  delayMs: z.int().optional(),
  timeoutMs: z.int().optional(),
  backoffMs: z.int().optional(),
  backoffMaxMs: z.int().optional(),
  memoryMb: z.int().optional(),
  repeat: z.enum(['repeatable', 'once']).optional(),
};
const handlerLine = z.strictObject({ handler: z.string().min(1), payload: z.unknown().optional(), ...settings });
const commandLine = z.strictObject({
  argv: z.array(z.string()).optional(),
  shell: z.string().optional(),
  cwd: z.string().optional(),
  env: z.record(z.string(), z.string()).optional(),
  ...settings,
});
/** The words that say what a task runs, and how. */
export const TASK_WORDS: Readonly<Record<string, unknown>> = { ...handlerLine.shape, ...commandLine.shape };
type Settings = Pick<z.infer<typeof handlerLine>, keyof typeof settings>;

/**
 * The task that an object in a file asks for: `{ handler, payload }` or `{ argv }`, with `queue`, `priority`, `delay`,
 * `timeout`, `retries`, `backoff`, `once`, `keys`, `unique`, `on`, `memory`, `tags`, `notify`, `retryOf` and `id` where wanted, or as
 * the SDK calls these.
 */
export function readTask(value: unknown): Reading<TaskRequest> {
  if (typeof value !== 'object' || value === null || Array.isArray(value)) return { problem: 'is not a JSON object' };
  if ('handler' in value) {
    const read = readAs(handlerLine, value);
    if ('problem' in read) return read;
    const { handler, payload, ...rest } = read.value;
    return { value: { handler, ...(payload === undefined ? {} : { payload }), ...optionsOf(rest) } };
  }
  if (!('argv' in value) && !('shell' in value)) return { problem: 'must have "handler", "argv" or "shell"' };
  const read = readAs(commandLine, value);
  if ('problem' in read) return read;
  const { argv = [], shell, cwd, env, ...rest } = read.value;
  return { value: defined({ argv, shell, cwd, env, ...optionsOf(rest) }) };
}

/** Validates a value against a schema. The problem names the field, and suggests a name for a misspelled one. */
export function readAs<T>(schema: z.ZodType<T>, value: unknown): Reading<T> {
  const parsed = schema.safeParse(value);
  if (parsed.success) return { value: parsed.data };
  const { issues } = parsed.error;
  // A misspelled field is also reported as missing under its correct name, so prefer the unknown key.
  const issue = issues.find(({ code }) => code === 'unrecognized_keys') ?? issues[0];
  const where = issue === undefined || issue.path.length === 0 ? '' : `"${issue.path.join('.')}": `;
  if (issue?.code !== 'unrecognized_keys')
    return { problem: `is invalid: ${where}${issue?.message ?? 'unknown reason'}` };
  const [key = ''] = issue.keys;
  const meant = nearest(key, namesAt(schema, issue.path));
  return {
    problem: `is invalid: ${where}unknown field ${quote(key)}${meant === undefined ? '' : `; did you mean "${meant}"?`}`,
  };
}

/** Lists the fields allowed at a path in a schema. */
function namesAt(schema: unknown, path: readonly PropertyKey[]): readonly string[] {
  if (schema instanceof z.ZodOptional || schema instanceof z.ZodReadonly) return namesAt(schema.unwrap(), path);
  const [first, ...rest] = path;
  if (schema instanceof z.ZodArray) return namesAt(schema.element, rest);
  if (!(schema instanceof z.ZodObject)) return [];
  return first === undefined ? Object.keys(schema.shape) : namesAt(schema.shape[String(first)], rest);
}

function optionsOf({ delay, timeout, backoff, once, memory, ...same }: Settings): SubmitOptions {
  const repeat = once === true ? ('once' as const) : undefined;
  const amounts = { delayMs: delay, timeoutMs: timeout, backoffMs: backoff, memoryMb: memory };
  return { ...defined(same), ...defined({ ...amounts, repeat }) };
}
