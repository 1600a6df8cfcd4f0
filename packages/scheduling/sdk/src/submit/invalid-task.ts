import { ReeveError } from '../reeve-error.ts';
import { shown } from './argument-checks.ts';

/** What is asked for is not a legal task. */
export function invalid(message: string, advice?: string): ReeveError {
  return new ReeveError({ code: 'invalid_task', ...(advice === undefined ? {} : { advice }) }, message);
}

/** `value`, a whole number between two others. Throws `invalid_task` when it is none. */
export function within(
  value: number,
  bounds: { readonly name: string; readonly min: number; readonly max: number },
): number {
  const { name, min, max } = bounds;
  if (Number.isInteger(value) && value >= min && value <= max) return value;
  throw invalid(`${name} is ${shown(value)}, but must be a whole number between ${min} and ${max}`);
}
