import type { Logger } from '@reeve/base';
import type { Attempt, AttemptResult, Completion } from '@reeve/tasks';

/** An attempt that has ended, and what follows from that. */
export interface EndedAttempt {
  readonly attempt: Attempt;
  readonly result: AttemptResult;
  readonly ending: Completion;
}

/** Logs how an attempt ended, and whether the task runs again. */
export function logCompletion(logger: Logger, { attempt, result, ending }: EndedAttempt): void {
  const { workerId, taskId, assignment } = attempt;
  const facts = { workerId, taskId, attempt: assignment.attempt };
  if (result.kind === 'succeeded') return logger.debug(facts, 'task succeeded');
  const { code, message: reason } = result.error;
  if (code === 'cancelled') return logger.info({ event: 'task_cancelled', ...facts, code }, 'task cancelled');
  const next = ending.kind === 'retry' ? { retryAt: ending.record.notBefore } : { outcome: ending.status.outcome };
  const action = ending.kind === 'retry' ? 'it will run again' : 'it will not run again';
  logger.warn({ event: 'task_failed', ...facts, code, reason, ...next }, `task failed; ${action}`);
}
