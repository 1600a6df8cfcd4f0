import type { HistoryFilter } from '@reeve/task-index';
import { newTaskId, TASK_ID_RANDOM_BYTES, type TaskId } from '@reeve/tasks';
import { childTime } from '../children/child-id.ts';
import type { CallOptions } from '../connection/call.ts';
import {
  LIMIT_DEFAULT,
  type ListOptions,
  parseSince,
  rankTask,
  type TaskPage,
  type TaskSummary,
} from '../query/task-list.ts';
import { type HistoryClient, toIncomplete } from './history-client.ts';
import { mergePages, type Page } from './merge-pages.ts';

/** Adds archived tasks to a page from the tree. The tree is read first, so a task that is deleted meanwhile is found. */
export async function addArchived(
  history: HistoryClient,
  live: TaskPage,
  { state, queue, parent, tags = {}, since, before, limit = LIMIT_DEFAULT, ...options }: ListOptions & CallOptions,
): Promise<TaskPage> {
  if (state === 'waiting' || state === 'running') return live;
  const tag = Object.entries(tags).map(([name, value]) => [name, [value]] as const);
  const filter: HistoryFilter = {
    state: state && [state],
    queue: queue === undefined ? undefined : [queue],
    parent: parent && [parent],
    tag: tag.length === 0 ? undefined : Object.fromEntries(tag),
    since: parseSince(since),
  };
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
