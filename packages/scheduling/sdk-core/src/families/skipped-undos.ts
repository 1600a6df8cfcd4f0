/* A task that ends without its handler cannot name the undos that it skips, so they are read from its log. */

import { formatNames } from '@reeve/base';
import { FamilyLog, listOpenUndos, readFamilyOutlines } from '@reeve/task-store';
import { type TaskError, type TaskId, toClause } from '@reeve/tasks';
import type { CallOptions } from '../connection/call.ts';
import type { Session } from '../connection/session-access.ts';

interface EndedTask {
  readonly taskId: TaskId;
  readonly error: TaskError;
  /** For a lost task: when its run has ended. The error stays as it is if the task has been retried since. */
  readonly finishedAt?: number;
}

/** Adds the undos that a task skips, also those of its descendants, to the error that ends it without its handler. */
export async function nameSkippedUndos(
  { connection, layout }: Session,
  { taskId, error, finishedAt }: EndedTask,
  options?: CallOptions,
): Promise<TaskError> {
  const open = await connection.run(async (client, request) => {
    const [task] = await readFamilyOutlines({ client, layout }, [taskId], request);
    if (task === undefined || (finishedAt !== undefined && task.status?.finishedAt !== finishedAt)) return [];
    return listOpenUndos(await new FamilyLog({ client, layout }, request).read(task));
  }, options);
  if (open.length === 0) return error;
  const names = open.map((undo) => undo.name.slice(0, 200) + (undo.taskId === taskId ? '' : ` of task ${undo.taskId}`));
  const work = `${names.length === 1 ? 'step' : 'steps'} ${formatNames(names)}`;
  return { ...error, message: `${toClause(error.message)}; the work of ${work} was not undone`, undoFailed: true };
}
