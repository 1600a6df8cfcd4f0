import { nearest } from '@reeve/base';
import type * as z from 'zod';
import { invalidArgument } from '../api-error.ts';
import { excerpt } from '../excerpt.ts';

type Issue = z.core.$ZodIssue;

const REASON_MAX = 400;

/** Validates input against a schema. @throws ApiError `invalid_argument`, naming the field and suggesting a spelling */
export function validate<T>(schema: z.ZodType<T>, value: unknown): T {
  const parsed = schema.safeParse(value);
  if (parsed.success) return parsed.data;
  const issue = pickIssue(parsed.error.issues);
  const field = excerpt(issue?.path.join('.') ?? '');
  if (issue?.code !== 'unrecognized_keys') {
    const reason = excerpt(issue?.message ?? 'invalid value', REASON_MAX);
    throw invalidArgument(`Invalid ${field === '' ? 'request' : `"${field}"`}: ${reason}`);
  }
  const [key = ''] = issue.keys;
  const message = `Unknown field "${excerpt(key)}"${field === '' ? '' : ` in "${field}"`}.`;
  // Only the top-level fields are listed.
  if (issue.path.length > 0) throw invalidArgument(message);
  const names = 'shape' in schema ? Object.keys(schema.shape as object) : [];
  const suggestion = nearest(key, names);
  const advice = suggestion === undefined ? `Valid fields: ${names.join(', ')}.` : `Did you mean "${suggestion}"?`;
  throw invalidArgument(message, advice);
}

/**
 * Picks the issue to report. For a union, reports the issue of the closest alternative, if there is a single closest
 * one.
 */
function pickIssue(issues: readonly Issue[]): Issue | undefined {
  const issue = issues.find(({ code }) => code === 'unrecognized_keys') ?? issues[0];
  if (issue?.code !== 'invalid_union') return issue;
  const isWithin = ({ code, path }: Issue) => code === 'unrecognized_keys' || path.length > 0;
  const [closest = [], next] = issue.errors
    .filter((form) => form.some(isWithin))
    .sort((a, b) => countErrors(a) - countErrors(b));
  const found = next !== undefined && countErrors(closest) === countErrors(next) ? undefined : pickIssue(closest);
  return found === undefined ? issue : { ...found, path: [...issue.path, ...found.path] };
}

function countErrors(issues: readonly Issue[]): number {
  return issues.reduce((sum, issue) => sum + (issue.code === 'unrecognized_keys' ? issue.keys.length : 1), 0);
}
