import type { ArchivedRun } from '@reeve/task-index';
import { pastAttempts, type TaskSpec } from '@reeve/tasks';
import type { TaskReport, TaskSteps } from '../results/task-handle.ts';

export function toArchivedReport({ taskId, spec, status }: ArchivedRun): TaskReport {
  return { taskId, state: status.outcome, spec, status, attempts: pastAttempts({ status }), archived: true };
}

/** History keeps no step values and no signals. */
export function toArchivedSteps({ steps = [] }: ArchivedRun): TaskSteps {
  const entries = steps.map(({ message, ...step }) => ({
    ...step,
    ...(message !== undefined && { error: { code: 'handler_failed' as const, message } }),
  }));
  return { entries, signals: [] };
}

/** Returns the spec of the new task that retries an archived one. It is due at once, and has no parent. */
export function toRetrySpec({ taskId, spec }: ArchivedRun, { now, by }: { now: number; by?: string }): TaskSpec {
  const { parent: _p, attached: _a, trace: _t, moved: _m, position: _o, by: _b, unique, ...kept } = spec;
  const retry = { ...kept, notBefore: 0, submittedAt: now, retryOf: taskId, ...(by !== undefined && { by }) };
  if (unique === undefined) return retry;
  // An old payload must not replace a newer one that is waiting.
  const { ifTaken: _i, replaceWithinMs: _r, ...key } = unique;
  return { ...retry, unique: key };
}
