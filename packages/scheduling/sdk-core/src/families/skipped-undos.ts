/* A task that ends without its handler cannot name the undos that it skips, so they are read from its log. */

import { formatNames } from '@reeve/base';
import type { Coordination, RequestOptions } from '@reeve/client';
import { FamilyLog, type FamilyTask, listOpenUndos, readFamilyOutlines } from '@reeve/task-store';
import { type Layout, type TaskError, type TaskId, type TaskStatus, toClause } from '@reeve/tasks';

interface Target {
  readonly client: Coordination;
  readonly layout: Layout;
}

/** Adds the open undos of a lost task to its error. */
export async function withSkippedUndos(
  target: Target,
  { taskId, status }: { readonly taskId: TaskId; readonly status: TaskStatus },
  request: RequestOptions,
): Promise<TaskStatus> {
  const [task] = await readFamilyOutlines(target, [taskId], request);
  if (status.error === undefined || task?.status?.finishedAt !== status.finishedAt) return status;
  return { ...status, error: await nameOpenUndos(target, { task, error: status.error }, request) };
}

/** Completes the error with which a worker is about to end a task whose handler it cannot run. */
export async function toErrorWithSkippedUndos(
  target: Target,
  { taskId, error }: { readonly taskId: TaskId; readonly error: TaskError },
  request: RequestOptions,
): Promise<TaskError> {
  const [task] = await readFamilyOutlines(target, [taskId], request);
  return task === undefined ? error : nameOpenUndos(target, { task, error }, request);
}

async function nameOpenUndos(
  target: Target,
  { task, error }: { readonly task: FamilyTask; readonly error: TaskError },
  request: RequestOptions,
): Promise<TaskError> {
  const open = listOpenUndos(await new FamilyLog(target, request).read(task));
  if (open.length === 0) return error;
  const names = open.map(
    ({ taskId, name }) => name.slice(0, 200) + (taskId === task.taskId ? '' : ` of task ${taskId}`),
  );
  const work = `${names.length === 1 ? 'step' : 'steps'} ${formatNames(names)}`;
  return { ...error, message: `${toClause(error.message)}; the work of ${work} was not undone`, undoFailed: true };
}
