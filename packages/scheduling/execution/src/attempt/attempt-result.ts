import { isNestedDeeper, isTooDeepToWrite, messageOf, NESTING_MAX } from '@reeve/base';
import type { AttemptResult, RetryDecision, TaskError, Work } from '@reeve/tasks';
import { DelayedRetryError } from './delayed-retry-error.ts';
import type { AbortReason } from './messages.ts';
import { isPermanent, toTaskError } from './task-error.ts';

export type { AttemptResult, RetryDecision };

export type Failure = Extract<AttemptResult, { kind: 'failed' }>;

type Encoded = { readonly kind: 'json'; readonly json: string | undefined } | Failure;

/** What may be recorded of a value, and what it is called in messages. */
interface RecordLimits {
  readonly bytesMax: number;
  readonly what: 'result' | 'state' | 'payload';
}

/** A value as JSON; refused when it is none, or too large for a znode, or too deep for whoever reads it. */
export function encodeValue(value: unknown, { bytesMax, what }: RecordLimits): Encoded {
  try {
    const json = JSON.stringify(value) as string | undefined;
    // A character takes three bytes at most.
    const bytes = json === undefined || json.length * 3 <= bytesMax ? 0 : Buffer.byteLength(json);
    if (json !== undefined && isNestedDeeper(json, NESTING_MAX)) return tooDeep(what);
    if (bytes <= bytesMax) return { kind: 'json', json };
    return failed('result_invalid', `the ${what} has ${bytes} bytes of JSON; ${bytesMax} are allowed`, 'never');
  } catch (error) {
    if (isTooDeepToWrite(error)) return tooDeep(what);
    return failed('result_invalid', `the ${what} is no JSON: ${messageOf(error)}`, 'never');
  }
}

function tooDeep(what: string): Failure {
  return failed('result_invalid', `the ${what} is nested more than ${NESTING_MAX} levels deep`, 'never');
}

export function toFailure(error: TaskError, retry: RetryDecision = 'policy'): Failure {
  return { kind: 'failed', error, retry };
}

export function toHandlerFailure(thrown: unknown, messagePrefix?: string): Failure {
  const failure = toFailure(toTaskError(thrown, messagePrefix), isPermanent(thrown) ? 'never' : 'policy');
  return thrown instanceof DelayedRetryError ? { ...failure, tryAfterMs: thrown.facts.tryAfterMs } : failure;
}

export function unknownHandlerFailure(work: Work, known: readonly string[]): Failure {
  const name = work.kind === 'handler' ? work.handler : work.kind;
  const message = `Unknown handler "${name.slice(0, 200)}". This worker has: ${known.join(', ').slice(0, 2_000)}`;
  return failed('handler_unknown', message, 'policy');
}

export function failed(code: string, message: string, retry: RetryDecision): Failure {
  return { kind: 'failed', error: { code, message }, retry };
}

/** What fails so long after a signal to stop, milliseconds, may have failed because of it. */
const BLAME_MS_MAX = 10_000;

/** What an attempt came to: not a failure of its task when the stop of the whole service, at `signalMs`, may have caused it. */
export function excuseAfterSignal(outcome: AttemptResult, signalMs: number): AttemptResult {
  if (outcome.kind === 'succeeded' || outcome.retry !== 'policy' || outcome.error.code === 'timed_out') return outcome;
  const isRecent = performance.now() - signalMs < BLAME_MS_MAX;
  return isRecent ? { ...outcome, retry: 'reassign' } : outcome;
}

/** The error of an attempt that was asked to stop. */
export function abortError(reason: AbortReason): TaskError {
  switch (reason) {
    case 'cancelled':
      return { code: 'cancelled', message: 'the task was cancelled' };
    case 'session_lost':
      return { code: 'worker_lost', message: 'the worker lost its session' };
    case 'draining':
      return { code: 'worker_lost', message: 'the worker was stopped before the attempt had ended' };
  }
}

/** The error of an attempt whose time is up. */
export function timeoutError(timeoutMs: number): TaskError {
  return { code: 'timed_out', message: `it ran longer than its time-out of ${timeoutMs} ms` };
}
