import type { CallOptions } from '@reeve/sdk-core/connection/call';
import type { ReeveSession } from '@reeve/sdk-core/connection/session-access';
import { toIncomplete } from '@reeve/sdk-core/history/history-client';
import { decodeReport } from '@reeve/sdk-core/values/stored-forms';
import type { ArchivedRun } from '@reeve/task-index';
import { childTime } from '@reeve/task-store/child-id';
import { newTaskId, TASK_ID_RANDOM_BYTES, type TaskId } from '@reeve/tasks';
import {
  decryptPage,
  findOnlyParent,
  LIMIT_DEFAULT,
  listLive,
  type PageQuery,
  rankTask,
  type TaskPage,
  type TaskSummary,
} from '../query/task-list.ts';
import { toHistoryFilter } from './archived-index.ts';
import { mergePages, type Page } from './merge-pages.ts';

/** Like `listWithArchived`, with the values as the connection's application has submitted them. */
export async function listDecoded(session: ReeveSession, query: PageQuery, options: CallOptions): Promise<TaskPage> {
  const { connection } = session;
  const page = await decryptPage(connection, await listWithArchived(session, query, options));
  return { ...page, tasks: page.tasks.map((task) => decodeReport(connection.codec, task)) };
}

/** Lists the tasks in the tree and in history. The tree is read first, so a task that is deleted meanwhile is found. */
export async function listWithArchived(
  session: ReeveSession,
  query: PageQuery,
  options: CallOptions,
): Promise<TaskPage> {
  const { history } = session;
  const { before, limit = LIMIT_DEFAULT } = query;
  const live = await listLive(session, query, options);
  const filter = toHistoryFilter(query.filter);
  if (filter === undefined) return live;
  const parent = findOnlyParent(query.filter);
  const pages: Page<TaskSummary>[] = [live];
  try {
    for (const range of splitRange(parent, before)) {
      const found = await history.call('list', { filter, limit, before: range.before }, options);
      if (found === undefined) return live;
      const isInRange = (taskId: TaskId) => range.from === undefined || taskId >= range.from;
      const inRange = found.runs.filter(({ taskId }) => isInRange(taskId));
      const tasks = (await history.dropLive(inRange, options)).map(toSummary);
      pages.push({ tasks, next: found.next !== undefined && isInRange(found.next) ? found.next : undefined });
    }
  } catch (error) {
    return { ...live, ...toIncomplete(error) };
  }
  return mergePages(pages, { limit, rank: (taskId) => rankTask(taskId, parent) });
}

function toSummary({ taskId, spec, status }: ArchivedRun): TaskSummary {
  return { taskId, state: status.outcome, spec, status, archived: true };
}

interface IdRange {
  readonly from?: TaskId;
  readonly before?: TaskId | undefined;
}

/** History sorts by id, but a list of children starts with the derived ids, which are the lowest. See `rankTask`. */
function splitRange(parent: TaskId | undefined, before: TaskId | undefined): readonly IdRange[] {
  if (parent === undefined) return [{ before }];
  const from = newTaskId(childTime(parent) + 1, new Uint8Array(TASK_ID_RANDOM_BYTES));
  return before !== undefined && before >= from ? [{ from, before }] : [{ before: before ?? from }, { from }];
}
