import { isNestedDeeper, isTooDeepToWrite, messageOf, NESTING_MAX } from '@reeve/base';
import { type ValueCodec, ValueError } from '@reeve/base/values';
import { StepFailedError } from '@reeve/sdk-core/handlers';
import type { AttemptResult, RetryDecision, TaskError, WakeConditions, Work } from '@reeve/tasks';
import type { AbortReason } from './messages.ts';
import { isPermanent, readRetryAfter, toTaskError } from './task-error.ts';

export type { AttemptResult, RetryDecision };

export type Failure = Extract<AttemptResult, { kind: 'failed' }>;

type Encoded = { readonly kind: 'json'; readonly json: string | undefined } | Failure;

/** `what` names the value in error messages. */
interface EncodeLimits {
  readonly bytesMax: number;
  readonly what: 'result' | 'state' | 'payload' | 'chunk';
  /** Without it, the value is JSON already. */
  readonly codec?: ValueCodec;
}

/**
 * Returns the JSON of a value's stored form. Fails if the codec refuses it, or if it is too large or too deeply nested to read back.
 */
export function serializeValue(value: unknown, { bytesMax, what, codec }: EncodeLimits): Encoded {
  try {
    const json = JSON.stringify(codec === undefined ? value : codec.encode(value, what)) as string | undefined;
    // A UTF-16 code unit takes at most three bytes.
    const bytes = json === undefined || json.length * 3 <= bytesMax ? 0 : Buffer.byteLength(json);
    if (json !== undefined && isNestedDeeper(json, NESTING_MAX)) return tooDeep(what);
    if (bytes <= bytesMax) return { kind: 'json', json };
    return failed('result_invalid', `The ${what} is ${bytes} bytes as JSON; the limit is ${bytesMax}`, 'never');
  } catch (error) {
    if (error instanceof ValueError) return failed('result_invalid', error.message, 'never');
    if (isTooDeepToWrite(error)) return tooDeep(what);
    return failed('result_invalid', `The ${what} is not JSON-serializable: ${messageOf(error)}`, 'never');
  }
}

function tooDeep(what: string): Failure {
  return failed('result_invalid', `The ${what} is nested more than ${NESTING_MAX} levels deep`, 'never');
}

export function toFailure(error: TaskError, retry: RetryDecision = 'policy'): Failure {
  return { kind: 'failed', error, retry };
}

export function toHandlerFailure(thrown: unknown, messagePrefix?: string): Failure {
  if (isStepFailure(thrown)) return toStepFailure(toTaskError(thrown, messagePrefix));
  const failure = toFailure(toTaskError(thrown, messagePrefix), isPermanent(thrown) ? 'never' : 'policy');
  const request = readRetryAfter(thrown);
  if (request === undefined) return failure;
  const delayed = { ...failure, tryAfterMs: request.delayMs, holdKey: request.key };
  return request.useRetry ? delayed : toDeferral(delayed);
}

/** A getter or proxy of a thrown value may throw in turn. */
function isStepFailure(thrown: unknown): boolean {
  try {
    return thrown instanceof StepFailedError;
  } catch {
    return false;
  }
}

/** An uncaught step failure is final, because every further attempt would replay it. */
function toStepFailure({ errorCode: _, ...error }: TaskError): Failure {
  const errorCode = error.cause?.code;
  return toFailure({ ...error, code: 'step_failed', ...(errorCode !== undefined && { errorCode }) }, 'never');
}

/** Turns a failure into a deferral. The stack is dropped, because a deferral is not a bug. */
export function toDeferral({ error: { stack: _, ...error }, ...failure }: Failure): Failure {
  return { ...failure, error: { ...error, code: 'deferred' }, retry: 'later' };
}

/** Whether a failure comes from a `RetryAfter` that asks for more than an ordinary retry. */
export function asksForDelay({ retry, tryAfterMs, holdKey }: Failure): boolean {
  return retry === 'later' || tryAfterMs !== undefined || holdKey !== undefined;
}

/** Ends an attempt whose task resumes when one of the conditions holds. */
export function toSuspension(wake: WakeConditions): Failure {
  return { kind: 'failed', error: { code: 'suspended', message: 'The task is suspended' }, retry: 'resume', wake };
}

export function unknownHandlerFailure(work: Work, known: readonly string[]): Failure {
  const name = work.kind === 'handler' ? work.handler : work.kind;
  const message = `Unknown handler "${name.slice(0, 200)}". This worker has: ${known.join(', ').slice(0, 2_000)}`;
  return failed('handler_unknown', message, 'policy');
}

/** A plain handler would start from the top, and repeat the steps that the task has recorded. */
export function notDurableFailure(): Failure {
  const message =
    'The task began with a durable handler, and this worker has a plain one. Deploy the durable handler and retry the task, or start again with "reeve tasks retry --fresh".';
  return failed('handler_not_durable', message, 'policy');
}

export function failed(code: string, message: string, retry: RetryDecision): Failure {
  return { kind: 'failed', error: { code, message }, retry };
}

/** A failure within this time after a stop signal may have been caused by the shutdown. */
const BLAME_MS_MAX = 10_000;

/** Reassigns a failed attempt without using up a retry if the stop signal at `signalMs` may have caused the failure. */
export function excuseAfterSignal(result: AttemptResult, signalMs: number): AttemptResult {
  if (result.kind === 'succeeded' || result.retry !== 'policy' || result.error.code === 'timed_out') return result;
  if (asksForDelay(result)) return result;
  const isRecent = performance.now() - signalMs < BLAME_MS_MAX;
  return isRecent ? { ...result, retry: 'reassign' } : result;
}

export function abortError(reason: AbortReason): TaskError {
  switch (reason) {
    case 'cancelled':
    case 'parent_failed':
      return { code: 'cancelled', message: 'The task was cancelled' };
    case 'session_lost':
      return { code: 'worker_lost', message: 'The worker lost its session' };
    case 'draining':
      return { code: 'worker_stopped', message: 'The worker was stopped before the attempt finished' };
  }
}

const INTERRUPTION_CODES: readonly string[] = ['timed_out', 'cancelled', 'worker_lost', 'worker_stopped'];

/** Whether a timeout or an abort has ended the attempt, and not its handler. */
export function wasInterrupted(result: AttemptResult): boolean {
  return result.kind === 'failed' && INTERRUPTION_CODES.includes(result.error.code);
}

/** The reason of an abort signal. */
export function toAbortReason(error: TaskError): DOMException {
  return new DOMException(error.message, error.code === 'timed_out' ? 'TimeoutError' : 'AbortError');
}

export function timeoutError(timeoutMs: number): TaskError {
  return { code: 'timed_out', message: `The attempt exceeded its timeout of ${timeoutMs} ms` };
}

/** A result that reassigns the task without using up a retry. */
export function reassignedResult(startedAt: number): AttemptResult {
  const error = { code: 'worker_stopped', message: 'The worker was stopped' };
  return { kind: 'failed', error, retry: 'reassign', startedAt };
}
