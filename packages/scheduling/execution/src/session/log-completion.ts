import type { Logger } from '@reeve/base';
import { type Attempt, type AttemptResult, type Completion, isCancellation } from '@reeve/tasks';

export interface EndedAttempt {
  readonly attempt: Attempt;
  readonly result: AttemptResult;
  readonly completion: Completion;
}

export function logCompletion(logger: Logger, { attempt, result, completion }: EndedAttempt): void {
  const { workerId, taskId, assignment } = attempt;
  const facts = { workerId, taskId, attempt: assignment.attempt };
  if (result.kind === 'succeeded') return logger.debug(facts, 'task succeeded');
  const { code, message: reason } = result.error;
  if (isCancellation(result.error)) return logger.info({ event: 'task_cancelled', ...facts, code }, 'task cancelled');
  const next =
    completion.kind === 'retry' ? { retryAt: completion.record.notBefore } : { outcome: completion.status.outcome };
  const action = completion.kind === 'retry' ? 'retrying' : 'not retrying';
  logger.warn({ event: 'task_failed', ...facts, code, reason, ...next }, `task failed; ${action}`);
}
