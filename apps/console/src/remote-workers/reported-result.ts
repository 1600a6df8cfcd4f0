import { type AttemptResult, clipTaskError } from '@reeve/execution';
import { returnedAt } from '@reeve/execution/remote';
import type { SaidFinished } from './turn-schemas.ts';

/** Codes by which Reeve itself says how an attempt has ended. */
const OURS: ReadonlySet<string> = new Set(['worker_lost', 'cancelled', 'timed_out']);

/** What a worker's words mean for an attempt that it was told of at `startedAt`. */
export function endOf({ result, error, again, tryAfterMs, returned }: SaidFinished, startedAt: number): AttemptResult {
  if (returned === true) return returnedAt(startedAt);
  if (error === undefined) return { kind: 'succeeded', result, startedAt };
  const { code = 'handler_failed' } = error;
  const told = clipTaskError({ ...error, code: OURS.has(code) ? 'handler_failed' : code });
  return { kind: 'failed', error: told, retry: again === 'never' ? 'never' : 'policy', startedAt, tryAfterMs };
}
