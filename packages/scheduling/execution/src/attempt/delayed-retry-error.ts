import { CodedError } from '@reeve/base';

/** Thrown by Reeve's own handlers to fail an attempt and set the delay before the next one. */
export class DelayedRetryError extends CodedError<{ readonly code: 'delayed_retry'; readonly tryAfterMs: number }> {}
