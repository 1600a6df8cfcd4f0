import { ReeveError } from '../reeve-error.ts';
import { quoteValue } from './argument-checks.ts';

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
