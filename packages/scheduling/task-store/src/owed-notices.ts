import type { Coordination, RequestOptions, TransactionPart } from '@reeve/client';
import {
  buildCompletionNotice,
  decodeStatus,
  findValue,
  type Layout,
  type NewTask,
  newTaskParts,
  type TaskId,
} from '@reeve/tasks';
import { readPages } from './read-pages.ts';
import { existAll, toRecordResult } from './read-records.ts';
import type { TaskRun } from './run-guard.ts';

/**
 * Plans the notifications that the primary has not yet created for finished runs. A retry or deletion writes them
 * itself, because it removes the status that they report.
 */
export async function planOwedNotices(
  { client, layout }: { readonly client: Coordination; readonly layout: Layout },
  runs: readonly TaskRun[],
  options: RequestOptions,
): Promise<ReadonlyMap<TaskId, readonly TransactionPart[]>> {
  const tasks = runs.flatMap(({ taskId, spec }) => (spec?.notify === undefined ? [] : [{ taskId, spec }]));
  if (tasks.length === 0) return new Map();
  const markers = tasks.map(({ taskId }) => layout.notice(taskId));
  const isMarked = await existAll(client, markers, options);
  const marked = tasks.filter((_, at) => isMarked[at]);
  const paths = marked.map(({ taskId }) => layout.status(taskId));
  const owed: { readonly taskId: TaskId; readonly notice: NewTask }[] = [];
  for await (const { start, results } of readPages(client, paths, options)) {
    for (const [at, result] of results.entries()) {
      const task = marked[start + at] as NewTask;
      const status = findValue(toRecordResult('status', result, decodeStatus));
      const notice = status && buildCompletionNotice(task, { status, now: Date.now() });
      if (notice !== undefined) owed.push({ taskId: task.taskId, notice });
    }
  }
  // A submit that joined the task with the same URL has the same notification.
  const noticePaths = owed.map(({ notice }) => layout.task(notice.taskId));
  const exists = await existAll(client, noticePaths, options);
  return new Map(
    owed
      .filter((_, at) => !exists[at])
      .map(({ taskId, notice }) => [
        taskId,
        [{ op: 'check', path: layout.notice(taskId) }, ...newTaskParts(layout, notice)],
      ]),
  );
}
