import { CodedError } from '@reeve/base';
import type { FailedAttempt } from '@reeve/sdk/handlers';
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

/** Describes a failure for `onError`. Returns undefined if the attempt was cancelled or lost its worker. */
export function toFailedAttempt(message: RunMessage, { error, retry }: Failure): FailedAttempt | undefined {
  const { taskId, queue, attempt, work, tags = {}, retriesLeft } = message;
  const { code } = error;
  if (work.kind !== 'handler' || code === 'cancelled' || code === 'worker_lost') return undefined;
  const willRetry = retriesLeft !== undefined && (retry === 'reassign' || (retry === 'policy' && retriesLeft > 0));
  return { taskId, handler: work.handler, queue, attempt, payload: work.payload, tags, code, willRetry };
}
