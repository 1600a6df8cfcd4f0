/** Converts errors between the JSON of an exchange and the objects that the engine inspects. */

import { readErrorProperties, toErrorDetail } from '@reeve/attempts/attempt/task-error';
import { isRecord, messageOf } from '@reeve/base';
import { RetryAfter, StepFailedError } from '@reeve/sdk-core/handlers';
import { ReeveError } from '@reeve/sdk-core/in-handler';
import type { CallError, FunctionEnd } from './exchange.ts';

const DEPTH_MAX = 16;
const MEMBERS_MAX = 100;

/** The errors with which calls were answered, by the id of the call. */
export type DeliveredErrors = ReadonlyMap<unknown, unknown>;

export function toCallError(error: unknown): CallError {
  const message = messageOf(error);
  if (error instanceof StepFailedError) {
    const cause = {
      ...toErrorDetail(error.cause),
      ...readErrorProperties(error.cause),
      message: messageOf(error.cause),
    };
    return { code: 'step_failed', message, step: error.step, cause };
  }
  return error instanceof ReeveError ? { ...error.facts, message } : { code: 'refused', message };
}

/** Returns the result of a function, or throws its error. */
export function unwrapEnd(end: FunctionEnd, delivered: DeliveredErrors): unknown {
  const { error, again, tryAfterMs, retryAfter, holdKey: key } = end;
  if (error === undefined && again === undefined) return end.result;
  const thrown = toError(error ?? { message: 'The handler asked to run again later' }, delivered, 0);
  if (again === 'never') throw Object.assign(thrown, { code: 'do_not_retry' });
  if (again === undefined && (tryAfterMs ?? retryAfter ?? key) === undefined) throw thrown;
  const delayMs = retryAfter === undefined ? tryAfterMs : new RetryAfter(retryAfter).delayMs;
  throw Object.assign(thrown, { code: 'retry_after', delayMs, key, useRetry: again !== 'later' });
}

/** The engine tells by identity which failed call an error stems from, so a delivered error is restored as that object. */
function toError(reported: unknown, delivered: DeliveredErrors, depth: number): Error {
  const { name, code, message, stack, status, cause, errors, call } = isRecord(reported) ? reported : ({} as never);
  const original = delivered.get(call);
  if (original instanceof Error) return original;
  const toInner = (inner: unknown) => toError(inner, delivered, depth + 1);
  // A manual retry repeats each call whose error is a member, so those are all kept.
  const isKept = (inner: unknown, at: number) => at < MEMBERS_MAX || (isRecord(inner) && delivered.has(inner.call));
  const hasRoom = depth < DEPTH_MAX;
  const error = new Error(String(message), hasRoom && isRecord(cause) ? { cause: toInner(cause) } : undefined);
  // Not enumerable, or `name` would be stored among the custom fields of a failed try.
  Object.defineProperty(error, 'name', { value: typeof name === 'string' ? name : 'Error' });
  error.stack = typeof stack === 'string' ? stack : String(error);
  return Object.assign(error, {
    ...(code !== undefined && { code }),
    ...(status !== undefined && { status }),
    ...(hasRoom && Array.isArray(errors) && { errors: errors.filter(isKept).map(toInner) }),
  });
}
