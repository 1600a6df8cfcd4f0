import type { IndexedTask } from '@reeve/task-index';
import type { TaskSummary } from '../schemas/responses.ts';

/** Lists omit these fields, which may be large or confidential. */
export const OMITTED = ['payload', 'result'];

/** Converts an index entry to the shape of the SDK's task report. */
export function toTaskSummary(task: IndexedTask): TaskSummary {
  const { taskId, state, submittedAt, kind, tags, childKey, worker, cause, ...rest } = task;
  return {
    taskId,
    state,
    ...(kind && {
      spec: {
        work:
          kind.handler === undefined
            ? { kind: 'command', argv: [kind.command ?? ''] }
            : { kind: 'handler', handler: kind.handler },
        queue: kind.queue,
        repeat: kind.repeat,
        retry: { attemptsMax: kind.attemptsMax },
        ...(kind.schedule !== undefined && { schedule: { name: kind.schedule } }),
        ...(tags && { tags }),
        ...(childKey !== undefined && { childKey }),
      },
    }),
    submittedAt,
    ...(worker && { workerId: worker.workerId, ...(worker.host !== undefined && { host: worker.host }) }),
    ...rest,
    ...(cause && { error: { code: cause.code, message: cause.message, cause: cause.id } }),
  };
}
