import type { ArchivedRun } from '@reeve/task-index';
import { isLatestOnly, isWorkflow, pastAttempts, type TaskSpec } from '@reeve/tasks';
import { supersededError } from '../families/retry-errors.ts';
import { ReeveError } from '../reeve-error.ts';
import type { TaskReport, TaskSteps } from '../results/task-handle.ts';

export function toArchivedReport({ taskId, spec, status }: ArchivedRun): TaskReport {
  return { taskId, state: status.outcome, spec, status, attempts: pastAttempts({ status }), archived: true };
}

/** An archived run lists no step values, and of a received signal only its name. */
export function toArchivedSteps({ steps = [], stepTries = [] }: ArchivedRun): TaskSteps {
  const tries = new Map(stepTries.map((one) => [one.name, one]));
  const entries = steps.map(({ message, ...step }) => ({
    ...step,
    archived: true as const,
    ...tries.get(step.name),
    ...(message !== undefined && { error: { code: 'handler_failed' as const, message } }),
  }));
  return { entries, signals: [] };
}

/** @throws ReeveError `task_not_resumable` for a durable task or a workflow, whose retry would repeat its steps */
export function refuseRecordedWork({ taskId, spec, steps }: ArchivedRun): void {
  if (steps === undefined && !isWorkflow(spec)) return;
  const advice = 'To run it from the start as a new task, retry it with `fresh` (--fresh).';
  const message = `Task ${taskId} is archived, so it cannot resume with the results of its steps.`;
  throw new ReeveError({ code: 'task_not_resumable', taskId, advice }, message);
}

/** A key is deleted with its last task, so nothing shows that an archived task was the latest. @throws ReeveError `key_taken` */
export function refuseLatestOnly({ taskId, spec }: ArchivedRun): void {
  if (!isLatestOnly(spec.unique)) return;
  const message = `Task ${taskId} cannot be retried, because it is archived, and a later task may have superseded it.`;
  throw supersededError(taskId, message);
}

/** Returns the spec of the new task that retries an archived one. It is due at once, and has no parent. */
export function toRetrySpec({ taskId, spec }: ArchivedRun, { now, by }: { now: number; by?: string }): TaskSpec {
  const {
    parent: _p,
    ancestors: _n,
    attached: _a,
    cleanUp: _c,
    trace: _t,
    moved: _m,
    position: _o,
    by: _b,
    unique,
    ...kept
  } = spec;
  const { handlerOnce: _h, defaultsWrite: _y, restarted: _z, childKey: _k, pinnedTo: _l, pinWrite: _w, ...own } = kept;
  const retry = { ...own, notBefore: 0, submittedAt: now, retryOf: taskId, ...(by !== undefined && { by }) };
  if (unique === undefined) return retry;
  // An old payload must not replace a newer one that is waiting.
  const { ifTaken: _i, replaceWithinMs: _r, since: _s, due: _d, follows: _f, after: _e, ...key } = unique;
  return { ...retry, unique: key };
}
