import { buildOptionsCheck, CodedError } from '@reeve/base';

const MESSAGES = {
  session_over: 'the session has ended; create a new client and start again',
  stopped: 'stop() was called',
  name_taken: 'the name is in use by another live session; choose another name or stop its owner',
  aborted: 'the wait was aborted',
  deadline_exceeded: 'timed out',
  lost: 'ownership was lost; another client may hold it now',
  in_doubt: 'the session ended before the server responded; the write was applied either once or not at all',
  unreadable: "the znode's data is not in the format of this recipe; use another path or fix the data",
  out_of_range: 'the result would exceed the safe integer range (±2^53)',
  full: 'the queue is full; retry later or increase its limit',
  too_large: 'the data is too large for a znode; store it elsewhere and pass a reference',
  events_overflow: 'events were dropped because the consumer is too slow; read the current state and iterate again',
} as const;

/** Structured details of a `RecipeError`. */
export interface RecipeFacts {
  /**
   * - `session_over`: the session expired or was closed.
   * - `stopped`: the recipe was stopped.
   * - `name_taken`: another live session holds the name.
   * - `aborted`: the caller's signal was aborted.
   * - `deadline_exceeded`: the wait timed out.
   * - `lost`: the lock or item is no longer held.
   * - `in_doubt`: the session ended while a write was in flight.
   * - `unreadable`: a znode's data has the wrong format.
   * - `out_of_range`: the result is not a safe integer.
   * - `full`: the queue is at its limit.
   * - `too_large`: the data does not fit in a znode.
   * - `events_overflow`: an event iterator fell too far behind.
   * - `invalid_argument`: a constructor got an unknown option.
   */
  readonly code: keyof typeof MESSAGES | 'invalid_argument';
  readonly path: string;
}

/** The error type of recipes. Failed requests still throw `ClientError`. */
export class RecipeError extends CodedError<RecipeFacts> {}

/** Creates a `RecipeError` for the recipe at `path`. */
export function recipeError(code: keyof typeof MESSAGES, path: string): RecipeError {
  return new RecipeError({ code, path }, `${path}: ${MESSAGES[code]}`);
}

/** @throws RecipeError `invalid_argument`, whose `path` is empty if the options have none */
export const requireKnownOptions = buildOptionsCheck((message, options) => {
  const { path, root, group } = Object(options);
  return new RecipeError({ code: 'invalid_argument', path: String(path ?? root ?? group ?? '') }, message);
});
