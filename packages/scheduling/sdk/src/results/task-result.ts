import type { TaskId, TaskStatus } from '@reeve/tasks';
import { ReeveError, type ReeveErrorCode } from '../reeve-error.ts';

const CODE_OF_OUTCOME = {
  failed: 'task_failed',
  cancelled: 'task_cancelled',
  lost: 'task_lost',
  expired: 'task_expired',
} as const satisfies Record<Exclude<TaskStatus['outcome'], 'succeeded'>, ReeveErrorCode>;

/** What a finished task came to. @throws ReeveError with the final status among its facts, unless it has succeeded */
export function unwrapResult(taskId: TaskId, status: TaskStatus): unknown {
  if (status.outcome === 'succeeded') return status.result;
  const reason = status.error === undefined ? '' : `: ${status.error.message}`;
  const facts = { code: CODE_OF_OUTCOME[status.outcome], taskId, status };
  throw new ReeveError(facts, `task ${taskId} ended ${status.outcome}${reason}`);
}

export function unknownTaskError(taskId: TaskId): ReeveError {
  const advice = 'It was never submitted here, or it has been deleted, for example by retention.';
  return new ReeveError({ code: 'task_unknown', taskId, advice }, `Task ${taskId} does not exist.`);
}
