/** Runtime checks for JavaScript callers. They reject values that would otherwise be misread or ignored. */
import { copyArgument, quoteValue } from '@reeve/base';
import { CANCEL_REASON_MAX, isQueueName, QUEUE_NAME_RULE } from '@reeve/tasks';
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
  const message = `\`${name}\` has ${trimmed.length} characters; the maximum is ${CANCEL_REASON_MAX}.`;
  throw new ReeveError({ code: 'invalid_argument' }, message);
}
