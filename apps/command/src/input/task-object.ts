import { CodedError, DURATION_MS_MAX, messageOf, nearest } from '@reeve/base';
import type { ReeveFacts, SubmitOptions, TaskRequest } from '@reeve/sdk';
import { resolveOptions } from '@reeve/sdk/requests';
import { commandTaskSchema, handlerTaskSchema } from '@reeve/sdk-core/options/option-schemas';
import * as z from 'zod';
import { quote } from '../cli-error.ts';
import { parseDuration } from './duration.ts';
import { parseMemory } from './memory.ts';

/** A parsed value, or a problem phrased to follow the name of the input ("line 3 …"). */
export type Parsed<T> = { readonly value: T } | { readonly problem: string };

/** A duration in a file: a string such as `5m`, or milliseconds. */
export const durationField = amountField(z.int().min(0).max(DURATION_MS_MAX), parseDuration);
/** A memory size in a file: a string such as `2G`, or MiB. */
export const memoryField = amountField(z.int(), parseMemory);

/** Accepts a number, or a string that `parse` converts to one. */
function amountField(number: z.ZodInt, parse: (text: string) => number) {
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

/** Compiled on first use. The interpreter tries each absent option of each line, which costs more than submitting it. */
const compiledLines = new Map<z.ZodType<SubmitOptions>, z.ZodType<SubmitOptions>>();
const compile = (schema: z.ZodType<SubmitOptions>) => z.compile(schema);
/** All fields of a task in a file. */
export const TASK_FIELDS: Readonly<Record<string, unknown>> = {
  ...handlerTaskSchema.shape,
  ...commandTaskSchema.shape,
};

/** Reads the task that an object in a file describes: `handler`, `argv` or `shell`, and any task options. */
export function readTask(value: unknown): Parsed<TaskRequest> {
  if (typeof value !== 'object' || value === null || Array.isArray(value)) return { problem: 'is not a JSON object' };
  if (!('handler' in value || 'argv' in value || 'shell' in value))
    return { problem: 'must have "handler", "argv" or "shell"' };
  const read = readAs(
    compiledLines.getOrInsertComputed('handler' in value ? handlerTaskSchema : commandTaskSchema, compile),
    value,
  );
  if ('problem' in read) return read;
  const task: Record<string, unknown> = { ...read.value };
  try {
    return { value: resolveOptions(task) as unknown as TaskRequest };
  } catch (error) {
    if (!(error instanceof CodedError)) throw error;
    return { problem: `is invalid: ${error.message} ${(error.facts as ReeveFacts).advice}` };
  }
}

/** Validates a value against a schema. The problem names the field, and suggests a name for a misspelled one. */
export function readAs<T>(schema: z.ZodType<T>, value: unknown): Parsed<T> {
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
