import { type Backoff, backoffMs, codeOf } from '@reeve/base';
import { onAbort } from '@reeve/base/signals';
import { setTimeout } from '@reeve/base/timers';
import { ClientError, type Coordination, isFinal } from '@reeve/client';
import { recipeError } from './recipe-error.ts';
import { anySignal, raceWithAbort, toAbortError } from './waiting.ts';

const backoff: Backoff = { baseMs: 50, factor: 2, ceilingMs: 2_000, jitter: 0.5 };

/** The context of `retrying`. */
export interface Retrying {
  readonly client: Coordination;
  /** The recipe's path, for error messages. */
  readonly path: string;
  /** Stops the retries when aborted. Default: they continue until the session ends. */
  readonly stopped?: AbortSignal;
}

const TRANSIENT_CODES: ReadonlySet<string> = new Set([
  'connection_loss',
  'deadline_exceeded',
  'operation_timeout',
  'request_timeout',
  'session_moved',
  'throttled_op',
  'too_many_requests',
  'new_config_no_quorum',
]);

/** Error codes that mean the session has ended. They can precede the state change while the client is closing. */
const SESSION_ENDED_CODES: ReadonlySet<string | undefined> = new Set([
  'client_closed',
  'session_expired',
  'auth_failed',
]);

/**
 * Retries an idempotent step on transient errors, with exponential backoff.
 *
 * @throws RecipeError `session_over`, or the abort reason of `stopped`
 * @throws any non-transient error of `step`
 */
export async function retrying<T>(
  { client, path, stopped = anySignal() }: Retrying,
  step: () => Promise<T>,
): Promise<T> {
  for (let failures = 1; ; failures += 1) {
    if (stopped.aborted) throw toAbortError(stopped, path);
    if (isFinal(client.state)) throw recipeError('session_over', path);
    try {
      return await step();
    } catch (error) {
      if (isFinal(client.state) || SESSION_ENDED_CODES.has(codeOf(error))) throw recipeError('session_over', path);
      if (!(error instanceof ClientError) || !TRANSIENT_CODES.has(error.code)) throw error;
    }
    await pause(backoffMs(backoff, failures, Math.random), client, stopped);
  }
}

/** Like `retrying`, but an abort does not wait for the step in flight. */
export function retryOrAbort<T>(context: Required<Retrying>, step: () => Promise<T>): Promise<T> {
  return raceWithAbort(context.stopped, context.path, retrying(context, step));
}

/** Sleeps, but wakes early on abort or when the session ends. */
function pause(ms: number, client: Coordination, stopped: AbortSignal): Promise<void> {
  return new Promise((resolve) => {
    const done = () => {
      clearTimeout(timer);
      unsubscribe();
      forget();
      resolve();
    };
    const timer = setTimeout(done, ms);
    const unsubscribe = client.onSession(({ to }) => {
      if (isFinal(to)) done();
    });
    const forget = onAbort(stopped, done);
  });
}
