import { isFailureStatus, type TaskStatus } from '@reeve/tasks';
import type { Pause, Schedule, TickRecord } from './schedule.ts';

/** Limits the pause reason, because an error message may quote a whole output. */
const REASON_MAX = 300;

/** Updates the count of consecutive failures with finished tasks, oldest first. */
export function afterFinishing(record: TickRecord, ended: readonly TaskStatus[]): TickRecord {
  const { failures: before = 0, ...rest } = record;
  const failures = ended.reduce((count, status) => {
    if (status.outcome === 'succeeded') return 0;
    return isFailureStatus(status) ? count + 1 : count;
  }, before);
  return failures === 0 ? rest : { ...rest, failures };
}

/** Returns a pause if the schedule has reached `pauseAfterFailures`. */
export function pauseAfter(
  { pauseAfterFailures, paused }: Schedule,
  { failures = 0 }: TickRecord,
  { now, last }: { readonly now: number; readonly last: TaskStatus | undefined },
): Pause | undefined {
  if (paused !== undefined || pauseAfterFailures === undefined || failures < pauseAfterFailures) return undefined;
  const why = last?.error === undefined ? '' : `; last error: ${last.error.message}`;
  const times = failures === 1 ? 'the last task failed' : `${failures} consecutive tasks failed`;
  return { since: now, reason: `${times}${why}`.slice(0, REASON_MAX) };
}
