import { type AttemptResult, clipTaskError } from '@reeve/execution';
import { reassignedResult } from '@reeve/execution/remote';
import type { ReportedFinished } from './turn-schemas.ts';

/** Error codes that only Reeve itself may set. */
const RESERVED_CODES: ReadonlySet<string> = new Set(['worker_lost', 'cancelled', 'timed_out']);

/** Converts the result that a worker reports. */
export function parseReportedResult(
  { result, error, again, tryAfterMs, returned }: ReportedFinished,
  startedAt: number,
): AttemptResult {
  if (returned === true) return reassignedResult(startedAt);
  if (error === undefined) return { kind: 'succeeded', result, startedAt };
  const { code = 'handler_failed' } = error;
  const clipped = clipTaskError({ ...error, code: RESERVED_CODES.has(code) ? 'handler_failed' : code });
  return { kind: 'failed', error: clipped, retry: again === 'never' ? 'never' : 'policy', startedAt, tryAfterMs };
}
