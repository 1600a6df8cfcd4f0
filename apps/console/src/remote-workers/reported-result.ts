import { type AttemptResult, clipTaskError, toDeferral } from '@reeve/execution';
import { reassignedResult } from '@reeve/execution/remote';
import type { ReportedFinished } from './turn-schemas.ts';

/** Error codes that only Reeve itself may set. */
const RESERVED_CODES: ReadonlySet<string> = new Set(['worker_lost', 'cancelled', 'timed_out', 'deferred', 'suspended']);

const NO_REASON: NonNullable<ReportedFinished['error']> = { message: 'The handler asked to run again later' };

/** Converts the result that a worker reports. */
export function parseReportedResult(
  { result, error: reported, again, tryAfterMs, holdKey, returned }: ReportedFinished,
  startedAt: number,
): AttemptResult {
  if (returned === true) return reassignedResult(startedAt);
  const error = reported ?? (again === 'later' ? NO_REASON : undefined);
  if (error === undefined) return { kind: 'succeeded', result, startedAt };
  const { code = 'handler_failed' } = error;
  const clipped = clipTaskError({ ...error, code: RESERVED_CODES.has(code) ? 'handler_failed' : code });
  const retry = again === 'never' ? 'never' : 'policy';
  const failure = { kind: 'failed', error: clipped, retry, startedAt, tryAfterMs, holdKey } as const;
  return again === 'later' ? toDeferral(failure) : failure;
}
