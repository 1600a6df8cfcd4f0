import type { TaskId, TaskStatus } from '@reeve/tasks';
import { ReeveError } from '../reeve-error.ts';

const OUTCOME_VERBS = { failed: 'failed', cancelled: 'was cancelled', lost: 'was lost', expired: 'expired' } as const;

/** Returns the result of a finished task. @throws ReeveError with the final status, unless the task succeeded */
export function unwrapResult(taskId: TaskId, status: TaskStatus): unknown {
  if (status.outcome === 'succeeded') return status.result;
  const reason = status.error === undefined ? '' : `: ${status.error.message}`;
  const facts = { code: `task_${status.outcome}`, taskId, status } as const;
  const cause = status.error?.cause;
  const message = `Task ${taskId} ${OUTCOME_VERBS[status.outcome]}${reason}`;
  throw new ReeveError(facts, message, cause === undefined ? undefined : { cause });
}

export function unknownTaskError(taskId: TaskId): ReeveError {
  const advice = 'It was never submitted here, or it has been deleted, for example by retention.';
  return new ReeveError({ code: 'task_unknown', taskId, advice }, `Task ${taskId} does not exist.`);
}

/** Ends the submit of a child whose parent no longer runs. */
export function attemptEndedError(): ReeveError {
  return new ReeveError({ code: 'aborted' }, 'The attempt of the parent has ended.');
}
