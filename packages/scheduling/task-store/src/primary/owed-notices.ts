import type { Coordination, RequestOptions, TransactionPart } from '@reeve/client';
import {
  bucketOf,
  buildCompletionNotice,
  decodeStatus,
  findValue,
  type Layout,
  type NewTask,
  newTaskParts,
  parseMarkName,
  type Subscription,
  subscriptionMark,
  type TaskId,
} from '@reeve/tasks';
import { listFolders } from '../journals/journal-folders.ts';
import type { WriteItems } from '../multi-write.ts';
import { readOutlines, readPages } from '../reads/read-pages.ts';
import { existAll, readAll, toRecordResult, toSpecResult } from '../reads/read-records.ts';
import type { TaskRun } from '../tasks/run-guard.ts';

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

/**
 * Creates the notifications that the primary still owes to the submits that have joined finished runs, as it would. Call it
 * before a retry or deletion. A task can have more of them than fit into the transaction of that change.
 */
export async function notifyJoiners(
  { client, layout, write }: { readonly client: Coordination; readonly layout: Layout; readonly write: WriteItems },
  runs: readonly TaskRun[],
  options: RequestOptions,
): Promise<void> {
  const joinable = new Map(runs.flatMap((run) => (run.spec?.unique === undefined ? [] : [[run.taskId, run] as const])));
  if (joinable.size === 0) return;
  const folders = [...new Set([...joinable.keys()].map((taskId) => `${layout.notices}/${bucketOf(taskId)}`))];
  const marks = (await listFolders(client, folders, options))
    .flatMap((names = []) => names.map((name) => ({ path: layout.notice(name as TaskId), ...parseMarkName(name) })))
    .flatMap(({ path, taskId, hash }) => (hash !== undefined && joinable.has(taskId) ? { path, taskId, hash } : []));
  const paths = marks.map(({ taskId }) => layout.status(taskId));
  for await (const { start, results } of readPages(client, paths, options)) {
    const page = marks.slice(start, start + results.length);
    const urls = await readAll(
      client,
      page.map(({ path }) => path),
      options,
    );
    const items = page.flatMap(({ path, taskId, hash }, at): TransactionPart[][] => {
      const { spec, znode } = joinable.get(taskId) as TaskRun;
      const status = findValue(toRecordResult('status', results[at], decodeStatus));
      const stored = urls[at];
      const url = stored !== undefined && 'data' in stored ? String(stored.data) : undefined;
      // The task's own notification serves a submit with the same URL.
      if (spec === undefined || status === undefined || url === undefined || url === spec.notify) return [];
      const notice = buildCompletionNotice({ taskId, spec }, { status, now: Date.now(), subscription: { url, hash } });
      const isSameRun = { op: 'check', path: layout.task(taskId), version: znode.stat.version } as const;
      return [[isSameRun, { op: 'delete', path }, ...newTaskParts(layout, notice as NewTask)]];
    });
    // A refusal means that the primary or another caller was first.
    await write({ items, toParts: (parts) => parts }, options);
  }
}

/**
 * Plans the webhook of each submit that joins a task. For an unfinished task that is a marker, which the primary acts on.
 * For a finished one it is the notification itself, because the task could be deleted before the primary sees a marker.
 */
export async function planSubscriptions(
  { client, layout }: { readonly client: Coordination; readonly layout: Layout },
  joins: readonly { readonly holder: TaskId; readonly subscription: Subscription }[],
  options?: RequestOptions,
): Promise<readonly (readonly TransactionPart[])[]> {
  const holders = [...new Set(joins.map(({ holder }) => holder))];
  const paths = holders.map((holder) => layout.task(holder));
  const specs = (await readOutlines(client, paths, options)).map((result) => findValue(toSpecResult(result)));
  const planned = joins.map(({ holder, subscription }): readonly TransactionPart[] => [
    subscriptionMark(layout, holder, subscription),
  ]);
  const statusPaths = holders.map((holder) => layout.status(holder));
  for await (const { start, results } of readPages(client, statusPaths, options)) {
    for (const [at, result] of results.entries()) {
      const [taskId, spec] = [holders[start + at] as TaskId, specs[start + at]];
      const status = findValue(toRecordResult('status', result, decodeStatus));
      if (spec === undefined || status === undefined) continue;
      for (const [index, { holder, subscription }] of joins.entries()) {
        const notice =
          holder === taskId && buildCompletionNotice({ taskId, spec }, { status, now: Date.now(), subscription });
        if (notice) planned[index] = newTaskParts(layout, notice);
      }
    }
  }
  return planned;
}
