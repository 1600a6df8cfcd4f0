import type { TaskId } from '@reeve/sdk';
import { indexArchived, toHistoryFilter } from '@reeve/sdk/changing';
import { getSession, type Incomplete, mergePages, toIncomplete } from '@reeve/sdk/following';
import { type ArchivedRun, type HistoryCalls, type IndexedTask, type IndexFilter, TaskIndex } from '@reeve/task-index';
import { readShared } from '../freshness.ts';
import type { RequestContext } from '../route.ts';
import type { TaskSummary } from '../schemas/responses.ts';
import { toTaskSummary } from './task-summary.ts';

type Summary = TaskSummary & { readonly taskId: TaskId };

const PAGE_MAX = 1_000;
const SEARCH_QUERIES_MAX = 4;
/** Maximum number of children that are read for one archived task. */
const CHILDREN_MAX = 10_000;

/**
 * Queries history. Returns undefined if there is none, which costs no request to the coordinator.
 * @throws ReeveError `history_unavailable`
 */
export async function queryHistory<Name extends keyof HistoryCalls>(
  { state, signal }: Pick<RequestContext, 'state'> & { readonly signal?: AbortSignal | undefined },
  name: Name,
  body: HistoryCalls[Name]['request'],
): Promise<HistoryCalls[Name]['response'] | undefined> {
  const known = (await state.caches.membership.get().catch(() => undefined))?.value.history;
  return known && getSession(state.reeve).history.call(name, body, { known, signal });
}

/** Indexes archived runs without their sensitive values. */
export async function indexMasked(
  { state }: Pick<RequestContext, 'state'>,
  runs: readonly ArchivedRun[],
  index?: TaskIndex,
): Promise<TaskIndex> {
  return indexArchived(runs, index ?? new TaskIndex({ sensitive: await state.sensitive.lastKnown() }));
}

/** Returns a page of the tasks in the index and in history. */
export async function listTasks(
  context: RequestContext,
  filter: IndexFilter,
  range: { readonly limit: number; readonly before: TaskId | undefined },
): Promise<{ readonly tasks: readonly TaskSummary[]; readonly next?: TaskId; readonly incomplete?: Incomplete }> {
  const { state } = context;
  const { tasks, ...cursor } = state.index.page(filter, range);
  const live = { tasks: summarize(state.index, tasks), ...cursor };
  const request = { filter: toHistoryFilter(filter), ...range };
  if (request.filter === undefined) return live;
  try {
    // Only the summaries are shared, because a page of runs can have megabytes.
    const archived = await readShared(context, `history ${JSON.stringify(request)}`, async ({ signal }) => {
      const page = await searchHistory({ state, signal }, request as HistoryCalls['list']['request']);
      return page && { tasks: (await indexMasked(context, page.runs)).page({}, range).tasks, next: page.next };
    });
    if (archived === undefined) return live;
    return mergePages<Summary>([live, { ...archived, tasks: summarize(state.index, archived.tasks) }], range);
  } catch (error) {
    return { ...live, ...toIncomplete(error) };
  }
}

/** History limits the time of each query, so a search without an index needs several to fill a page. */
async function searchHistory(
  context: Parameters<typeof queryHistory>[0],
  request: HistoryCalls['list']['request'],
): Promise<HistoryCalls['list']['response'] | undefined> {
  let page = await queryHistory(context, 'list', request);
  for (let queries = 1; queries < SEARCH_QUERIES_MAX; queries += 1) {
    if (page?.next === undefined || page.runs.length >= request.limit) break;
    const { runs, next: before } = page;
    const more = await queryHistory(context, 'list', { ...request, limit: request.limit - runs.length, before });
    page = more && { ...more, runs: [...runs, ...more.runs] };
  }
  return page;
}

/** Returns the archived runs of tasks that are not in the tree. */
export async function findArchived(
  context: RequestContext,
  taskIds: readonly TaskId[],
): Promise<{ readonly runs: readonly ArchivedRun[]; readonly incomplete?: Incomplete }> {
  if (taskIds.length === 0) return { runs: [] };
  try {
    return (await queryHistory(context, 'get', { taskIds })) ?? { runs: [] };
  } catch (error) {
    return { runs: [], ...toIncomplete(error) };
  }
}

/** Returns the summaries of tasks in the order of their ids. Unknown ids are left out. */
export async function summarizeByIds(context: RequestContext, taskIds: readonly TaskId[]) {
  const { index } = context.state;
  const { runs, ...partial } = await findArchived(
    context,
    taskIds.filter((taskId) => index.get(taskId) === undefined),
  );
  const archived = runs.length === 0 ? undefined : await indexMasked(context, runs);
  const tasks = taskIds.flatMap((taskId) => index.get(taskId) ?? archived?.get(taskId) ?? []);
  return { tasks: summarize(index, tasks), ...partial };
}

/** Indexes the children of an archived task. @throws ReeveError `history_unavailable` */
export async function indexArchivedChildren(context: RequestContext, parent: TaskId): Promise<TaskIndex | undefined> {
  let index: TaskIndex | undefined;
  let before: TaskId | undefined;
  while ((index?.size ?? 0) < CHILDREN_MAX) {
    const page = await queryHistory(context, 'list', { filter: { parent: [parent] }, limit: PAGE_MAX, before });
    if (page !== undefined && page.runs.length > 0) index = await indexMasked(context, page.runs, index);
    before = page?.next;
    if (before === undefined) break;
  }
  return index;
}

/** Marks archived tasks, and drops a run whose task has been retried since. The index may know a task and yet have evicted its tags. */
function summarize(index: TaskIndex, tasks: readonly IndexedTask[]): readonly Summary[] {
  return tasks.flatMap((task) => {
    const state = index.get(task.taskId)?.state;
    const summary = { ...toTaskSummary(task), taskId: task.taskId };
    if (state === undefined) return [{ ...summary, archived: true as const }];
    return state === task.state ? [summary] : [];
  });
}
