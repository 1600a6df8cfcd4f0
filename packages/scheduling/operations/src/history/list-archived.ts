import { childTime } from '@reeve/sdk-core/children/child-id';
import type { CallOptions } from '@reeve/sdk-core/connection/call';
import type { ReeveSession } from '@reeve/sdk-core/connection/session-access';
import { toIncomplete } from '@reeve/sdk-core/history/history-client';
import { newTaskId, TASK_ID_RANDOM_BYTES, type TaskId } from '@reeve/tasks';
import {
  findOnlyParent,
  LIMIT_DEFAULT,
  type PageQuery,
  rankTask,
  TaskLister,
  type TaskPage,
  type TaskSummary,
} from '../query/task-list.ts';
import { toHistoryFilter } from './archived-index.ts';
import { mergePages, type Page } from './merge-pages.ts';

/** Lists the tasks in the tree. */
export function listLive(session: ReeveSession, query: PageQuery, options: CallOptions): Promise<TaskPage> {
  return session.connection.run((client, request) => new TaskLister(session, query).page(client, request), options);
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
      const runs = await history.dropLive(
        found.runs.filter(({ taskId }) => isInRange(taskId)),
        options,
      );
      pages.push({
        tasks: runs.map(({ taskId, spec, status }) => ({
          taskId,
          state: status.outcome,
          spec,
          status,
          archived: true,
        })),
        next: found.next !== undefined && isInRange(found.next) ? found.next : undefined,
      });
    }
  } catch (error) {
    return { ...live, ...toIncomplete(error) };
  }
  return mergePages(pages, { limit, rank: (taskId) => rankTask(taskId, parent) });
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
