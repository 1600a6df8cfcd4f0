import type { Logger } from '@reeve/base';
import { type Attempt, type AttemptResult, type Completion, hideTextTokens, isCancellation } from '@reeve/tasks';

export interface EndedAttempt {
  readonly attempt: Attempt;
  readonly result: AttemptResult;
  readonly completion: Completion;
}

export function logCompletion(logger: Logger, { attempt, result, completion }: EndedAttempt): void {
  const { workerId, taskId, assignment } = attempt;
  const facts = { workerId, taskId, attempt: assignment.attempt };
  if (completion.kind === 'final' && completion.status.error?.undoFailed) {
    const end = { outcome: completion.status.outcome, reason: hideTextTokens(completion.status.error.message) };
    logger.warn({ event: 'undo_failed', ...facts, ...end }, 'the task has ended with work that was not undone');
  }
  if (result.kind === 'succeeded') return logger.debug(facts, 'task succeeded');
  if (result.wake !== undefined && completion.kind === 'retry') return logger.debug(facts, 'task suspended');
  if (result.error.code === 'worker_stopped' && completion.kind === 'retry')
    return logger.info({ event: 'task_requeued', ...facts }, 'the worker is stopping; requeued a running task');
  if (isCancellation(result.error))
    return logger.info({ event: 'task_cancelled', ...facts, code: result.error.code }, 'task cancelled');
  if (completion.holds?.length === 0) {
    const keys = { key: result.holdKey?.slice(0, 200), keys: attempt.keys ?? [] };
    logger.warn({ event: 'hold_ignored', ...facts, ...keys }, 'the task does not have the key to hold; holding no key');
  }
  const { code } = (completion.kind === 'final' && completion.status.error) || result.error;
  const reason = hideTextTokens(result.error.message);
  if (result.retry === 'later' && completion.kind === 'retry') {
    const deferral = { reason, retryAt: completion.record.notBefore, held: completion.holds?.map(({ key }) => key) };
    return logger.info({ event: 'task_deferred', ...facts, ...deferral }, 'task deferred by its handler');
  }
  const next =
    completion.kind === 'retry' ? { retryAt: completion.record.notBefore } : { outcome: completion.status.outcome };
  const action = completion.kind === 'retry' ? 'retrying' : 'not retrying';
  logger.warn({ event: 'task_failed', ...facts, code, reason, ...next }, `task failed; ${action}`);
}
