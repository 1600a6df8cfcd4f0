import type { TaskId, TaskStatus } from '@reeve/tasks';
import { ReeveError, type ReeveErrorCode } from '../reeve-error.ts';

const OUTCOME_VERBS = { failed: 'failed', cancelled: 'was cancelled', lost: 'was lost', expired: 'expired' } as const;

const OUTCOME_CODES = {
  failed: 'task_failed',
  cancelled: 'task_cancelled',
  lost: 'task_lost',
  expired: 'task_expired',
} as const satisfies Record<Exclude<TaskStatus['outcome'], 'succeeded'>, ReeveErrorCode>;

/** Returns the result of a finished task. @throws ReeveError with the final status, unless the task succeeded */
export function unwrapResult(taskId: TaskId, status: TaskStatus): unknown {
  if (status.outcome === 'succeeded') return status.result;
  const reason = status.error === undefined ? '' : `: ${status.error.message}`;
  const facts = { code: OUTCOME_CODES[status.outcome], taskId, status };
  const cause = status.error?.cause;
  const message = `Task ${taskId} ${OUTCOME_VERBS[status.outcome]}${reason}`;
  throw new ReeveError(facts, message, cause === undefined ? undefined : { cause });
}

export function unknownTaskError(taskId: TaskId): ReeveError {
  const advice = 'It was never submitted here, or it has been deleted, for example by retention.';
  return new ReeveError({ code: 'task_unknown', taskId, advice }, `Task ${taskId} does not exist.`);
}
