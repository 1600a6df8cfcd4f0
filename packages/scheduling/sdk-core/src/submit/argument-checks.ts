/** Runtime checks for JavaScript callers. They reject values that would otherwise be misread or ignored. */

import { copyArgument, quoteValue } from '@reeve/base';
import { CANCEL_REASON_MAX, isQueueName, isSignalName, QUEUE_NAME_RULE, SIGNAL_NAME_RULE } from '@reeve/tasks';
import { ReeveError } from '../reeve-error.ts';

/** @throws ReeveError `invalid_argument` unless it is a number of milliseconds */
export function requireMilliseconds(value: unknown, name: string): void {
  if (typeof value === 'number' && !Number.isNaN(value)) return;
  throw invalidArgument(`\`${name}\` must be a number of milliseconds; got ${quoteValue(value)}.`);
}

/** Whether a `signal` option is a signal to send, and not an `AbortSignal`. */
export function isSubmitSignal(value: unknown): value is { readonly name: string } {
  return isObject(value, 'name') && !isObject(value, 'addEventListener');
}

/** Copies a signal to send, and keeps an `AbortSignal`. */
export function takeSignal<T>(signal: T): T {
  return isSubmitSignal(signal) ? copyArgument(signal) : signal;
}

/** @throws ReeveError `invalid_argument` unless the value is an `AbortSignal` or undefined */
export function requireSignal(value: unknown): void {
  if (value === undefined || isObject(value, 'addEventListener')) return;
  if (isSubmitSignal(value))
    throw invalidArgument('`signal` must be an AbortSignal here.', {
      advice: 'Only reeve.submit() sends a signal with a task. In a durable handler, call it inside a step.',
    });
  const advice = isObject(value, 'signal') ? { advice: 'Pass controller.signal, not the controller.' } : {};
  throw invalidArgument('`signal` must be an AbortSignal.', advice);
}

/** @throws ReeveError `invalid_argument` unless the value is a string or undefined */
export function requireText(value: unknown, name: string): void {
  if (value === undefined || typeof value === 'string') return;
  throw invalidArgument(`\`${name}\` must be a string; got ${quoteValue(value)}.`);
}

/** @throws ReeveError `invalid_argument` unless the value is a boolean or undefined */
export function requireBoolean(value: unknown, name: string): void {
  if (value === undefined || typeof value === 'boolean') return;
  throw invalidArgument(`\`${name}\` must be true or false; got ${quoteValue(value)}.`);
}

/** @throws ReeveError `invalid_argument` unless the value is one of the choices or undefined */
export function requireChoice(value: unknown, name: string, choices: readonly string[]): void {
  if (value === undefined || choices.includes(value as string)) return;
  const expected = choices.map((choice) => quoteValue(choice)).join(' or ');
  throw invalidArgument(`\`${name}\` must be ${expected}, or be left out; got ${quoteValue(value)}.`);
}

/** @throws ReeveError `invalid_argument` unless the value is a signal name */
export function requireSignalName(name: unknown): asserts name is string {
  if (isSignalName(name)) return;
  throw invalidArgument(`Invalid signal name ${quoteValue(name)}: expected ${SIGNAL_NAME_RULE}, such as "approve".`);
}

/** @throws ReeveError `invalid_argument` unless the value is an object */
export function requireOptions(value: unknown, advice: string): void {
  if (typeof value === 'object' && value !== null) return;
  throw invalidArgument(`Expected an options object; got ${quoteValue(value)}.`, { advice });
}

/** @throws ReeveError `invalid_argument` unless the value is a positive integer or undefined */
export function requireCount(value: unknown, name: string): void {
  if (value === undefined || (Number.isSafeInteger(value) && (value as number) >= 1)) return;
  throw invalidArgument(`\`${name}\` must be an integer of at least 1; got ${quoteValue(value)}.`);
}

/** @throws ReeveError `invalid_argument` unless the value is a queue name */
export function requireQueueName(value: unknown, name: string): void {
  if (isQueueName(value)) return;
  throw invalidArgument(`\`${name}\` must be a queue name (${QUEUE_NAME_RULE}); got ${quoteValue(value)}.`);
}

function isObject(value: unknown, member: string): boolean {
  return typeof value === 'object' && value !== null && member in value;
}

export function invalidArgument(
  message: string,
  { advice }: { readonly advice?: string | undefined } = {},
): ReeveError {
  return new ReeveError({ code: 'invalid_argument', ...(advice !== undefined && { advice }) }, message);
}

export { quoteValue };

/** Returns the trimmed author or reason as a field, or no field if it is empty. */
export function shortText<Name extends 'by' | 'reason'>(text: unknown, name: Name): { readonly [N in Name]?: string } {
  requireText(text, name);
  const trimmed = typeof text === 'string' ? text.trim() : '';
  if (trimmed === '') return {};
  if (trimmed.length <= CANCEL_REASON_MAX) return { [name]: trimmed } as { [N in Name]: string };
  throw invalidArgument(`\`${name}\` has ${trimmed.length} characters; the maximum is ${CANCEL_REASON_MAX}.`);
}

/** Refuses a task, which is then not submitted. */
export function invalid(message: string, advice?: string): ReeveError {
  return new ReeveError({ code: 'invalid_task', ...(advice === undefined ? {} : { advice }) }, message);
}

/** Adds the position of its request to an `invalid_task` error, unless that is the only request. */
export function withRequestIndex(error: unknown, requests: unknown, index: number): unknown {
  const isAlone = Array.isArray(requests) && requests.length === 1;
  if (isAlone || !(error instanceof ReeveError) || error.code !== 'invalid_task') return error;
  return new ReeveError({ ...error.facts, index }, `Request at index ${index}: ${error.message}`, { cause: error });
}

/** Converts each request before it pulls the next, which may be the same object. An error names its request. */
export function mapRequests<Request, T>(requests: Iterable<Request>, convert: (request: Request) => T): T[] {
  return Array.from(requests, (request, index) => {
    try {
      return convert(request);
    } catch (error) {
      throw withRequestIndex(error, requests, index);
    }
  });
}

/** Returns `value` if it is an integer within the bounds. @throws ReeveError `invalid_task` */
export function within(
  value: number,
  bounds: { readonly name: string; readonly min: number; readonly max: number },
): number {
  const { name, min, max } = bounds;
  if (Number.isInteger(value) && value >= min && value <= max) return value;
  throw invalid(`\`${name}\` must be an integer between ${min} and ${max}; got ${quoteValue(value)}.`);
}
