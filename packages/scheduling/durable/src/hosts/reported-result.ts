import { type AttemptResult, type Failure, reassignedResult, toDeferral } from '@reeve/attempts/attempt/attempt-result';
import { clipTaskError } from '@reeve/attempts/attempt/task-error';
import { messageOf } from '@reeve/base';
import { RetryAfter } from '@reeve/sdk-core/handlers';
import { DEFERRAL_MS_MAX } from '@reeve/tasks';
import type { FunctionEnd } from './exchange.ts';

/** How a plain handler has ended, as an HTTP worker reports it. */
export interface ReportedResult
  extends Pick<FunctionEnd, 'result' | 'again' | 'tryAfterMs' | 'retryAfter' | 'holdKey'> {
  readonly error?:
    | (Omit<Parameters<typeof clipTaskError>[0], 'code'> & { readonly code?: string | undefined })
    | undefined;
  readonly returned?: boolean | undefined;
  readonly half?: Failure['half'];
  readonly itemError?: Failure['isItemError'];
}

/** Error codes that only Reeve itself may set. */
const RESERVED_CODES: ReadonlySet<string> = new Set([
  'worker_lost',
  'worker_stopped',
  'cancelled',
  'timed_out',
  'deferred',
  'suspended',
]);

const NO_REASON: NonNullable<ReportedResult['error']> = { message: 'The handler asked to run again later' };

/** Converts the result that a worker reports. */
export function parseReportedResult(
  { result, error: reported, again, tryAfterMs, retryAfter, holdKey, returned, half, itemError }: ReportedResult,
  startedAt: number,
): AttemptResult {
  if (returned === true) return reassignedResult(startedAt);
  const error = reported ?? (again === 'later' ? NO_REASON : undefined);
  if (error === undefined) return { kind: 'succeeded', result, startedAt };
  const { code = 'handler_failed' } = error;
  const clipped = clipTaskError({ ...error, code: RESERVED_CODES.has(code) ? 'handler_failed' : code });
  const failure = { kind: 'failed', error: clipped, retry: again === 'never' ? 'never' : 'policy', startedAt } as const;
  try {
    const delayMs = retryAfter === undefined ? undefined : new RetryAfter(retryAfter).delayMs;
    const delayed = {
      ...failure,
      tryAfterMs: delayMs === undefined ? tryAfterMs : Math.min(delayMs, DEFERRAL_MS_MAX),
      holdKey,
      half,
      isItemError: itemError,
    };
    return again === 'later' ? toDeferral(delayed) : delayed;
  } catch (invalid) {
    // The value comes from a third party. Rejecting the poll would lose the other results in it.
    return { ...failure, error: { code: 'handler_failed', message: messageOf(invalid) } };
  }
}
