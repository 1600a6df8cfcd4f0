import type { RequestOptions, TransactionPart } from '@reeve/client';
import {
  bucketOf,
  buildCompletionNotice,
  findValue,
  type NewTask,
  newTaskParts,
  parseMarkName,
  type Subscription,
  subscriptionMark,
  type TaskId,
} from '@reeve/tasks';
import { listFolders } from '../journals/journal-folders.ts';
import { readPages, readSpecOutlines } from '../reads/read-pages.ts';
import { existAll, findRecord, readAll, selectExisting, toZnode } from '../reads/read-records.ts';
import type { Target } from '../target.ts';
import { type TaskRun, toRunCheck, type WriteTarget } from '../tasks/run-guard.ts';

/**
 * Plans the notifications that the primary has not yet created for finished runs. A retry or deletion writes them
 * itself, because it removes the status that they report.
 */
export async function planOwedNotices(
  { client, layout }: Target,
  runs: readonly TaskRun[],
  options: RequestOptions,
): Promise<ReadonlyMap<TaskId, readonly TransactionPart[]>> {
  const tasks = runs.flatMap(({ taskId, spec }) => (spec?.notify === undefined ? [] : [{ taskId, spec }]));
  if (tasks.length === 0) return new Map();
  const marked = [
    ...(await selectExisting(client, { items: tasks, toPath: ({ taskId }) => layout.notice(taskId) }, options)),
  ];
  const paths = marked.map(({ taskId }) => layout.status(taskId));
  const owed: { readonly taskId: TaskId; readonly notice: NewTask }[] = [];
  for await (const { start, results } of readPages(client, paths, options)) {
    for (const [at, result] of results.entries()) {
      const task = marked[start + at] as NewTask;
      const status = findRecord('status', result);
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
  { client, layout, write }: WriteTarget,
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
    const markPaths = page.map(({ path }) => path);
    const urls = await readAll(client, markPaths, options);
    const items = page.flatMap(({ path, taskId, hash }, at): TransactionPart[][] => {
      const { spec, znode } = joinable.get(taskId) as TaskRun;
      const status = findRecord('status', results[at]);
      const stored = toZnode(urls[at]);
      const url = stored && String(stored.data);
      // The task's own notification serves a submit with the same URL.
      if (spec === undefined || status === undefined || url === undefined || url === spec.notify) return [];
      const notice = buildCompletionNotice({ taskId, spec }, { status, now: Date.now(), subscription: { url, hash } });
      return [
        [toRunCheck(layout, { taskId, znode }), { op: 'delete', path }, ...newTaskParts(layout, notice as NewTask)],
      ];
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
  { client, layout }: Target,
  joins: readonly { readonly holder: TaskId; readonly subscription: Subscription }[],
  options?: RequestOptions,
): Promise<readonly (readonly TransactionPart[])[]> {
  const holders = [...new Set(joins.map(({ holder }) => holder))];
  const specs = (await readSpecOutlines({ client, layout }, holders, options)).map(findValue);
  const planned = joins.map(({ holder, subscription }): readonly TransactionPart[] => [
    subscriptionMark(layout, holder, subscription),
  ]);
  for await (const { start, results } of readPages(client, holders.map(layout.status), options)) {
    for (const [at, result] of results.entries()) {
      const [taskId, spec] = [holders[start + at] as TaskId, specs[start + at]];
      const status = findRecord('status', result);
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
