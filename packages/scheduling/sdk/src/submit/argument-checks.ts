/*
 * Checks for callers without types, in plain JavaScript. What would be taken for something else, or for nothing, is refused.
 */
import { ReeveError } from '../reeve-error.ts';

/** @throws ReeveError `invalid_argument` unless it is a number of milliseconds */
export function requireMilliseconds(value: unknown, name: string): void {
  if (typeof value === 'number' && !Number.isNaN(value)) return;
  throw illegal(`${name} is ${shown(value)}, but must be a number of milliseconds`);
}

/** @throws ReeveError `invalid_argument` unless it is an `AbortSignal`, or not given */
export function requireSignal(value: unknown): void {
  if (value === undefined || isObject(value, 'addEventListener')) return;
  const advice = isObject(value, 'signal') ? { advice: 'Give controller.signal, not the controller.' } : {};
  throw illegal('signal must be an AbortSignal', advice);
}

/** @throws ReeveError `invalid_argument` unless it is a text, or not given */
export function requireText(value: unknown, name: string): void {
  if (value === undefined || typeof value === 'string') return;
  throw illegal(`${name} is ${shown(value)}, but must be a string`);
}

/** @throws ReeveError `invalid_argument` unless it can hold options */
export function requireOptions(value: unknown, advice: string): void {
  if (typeof value === 'object' && value !== null) return;
  throw illegal(`${shown(value)} is given where options belong`, { advice });
}

function isObject(value: unknown, member: string): boolean {
  return typeof value === 'object' && value !== null && member in value;
}

function illegal(message: string, more: { readonly advice?: string } = {}): ReeveError {
  return new ReeveError({ code: 'invalid_argument', ...more }, message);
}

/** A value as it stands in a message. */
export function shown(value: unknown): string {
  return typeof value === 'string' ? JSON.stringify(value) : String(value);
}
