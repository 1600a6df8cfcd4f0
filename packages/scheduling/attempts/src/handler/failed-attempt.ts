import { CodedError } from '@reeve/base';
import type { FailedAttempt } from '@reeve/sdk-core/handlers';
import { limitDeferral } from '@reeve/tasks/retry';
import type { Failure } from '../attempt/attempt-result.ts';
import type { RunMessage } from '../attempt/messages.ts';

/** A failure that Reeve detected, such as a timeout or an invalid payload, as an error for middleware and `onError`. */
export class AttemptError extends CodedError<{ readonly code: string }> {
  readonly failure: Failure;

  constructor(failure: Failure) {
    super({ code: failure.error.code }, failure.error.message);
    this.failure = failure;
    if (failure.error.stack !== undefined) this.stack = failure.error.stack;
  }
}

/** Describes a failure for `onError`. Returns undefined if the attempt was cancelled, deferred or suspended, or its worker was stopped or lost. */
export function toFailedAttempt(message: RunMessage, failure: Failure): FailedAttempt | undefined {
  if (failure.wake !== undefined || failure.error.code === 'worker_stopped') return undefined;
  const { taskId, queue, attempt, work, tags = {}, retriesLeft, deferrals = 0 } = message;
  const repeat = retriesLeft === undefined ? 'once' : 'repeatable';
  const { error, retry } = limitDeferral(failure, { repeat, deferrals });
  const { code } = error;
  if (work.kind !== 'handler' || code === 'cancelled' || code === 'worker_lost' || retry === 'later') return undefined;
  const willRetry = retriesLeft !== undefined && (retry === 'reassign' || (retry === 'policy' && retriesLeft > 0));
  return { taskId, handler: work.handler, queue, attempt, payload: work.payload, tags, code, willRetry };
}
