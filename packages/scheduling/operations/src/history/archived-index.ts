import type { ReeveSession } from '@reeve/sdk-core/connection/session-access';
import { type Incomplete, toIncomplete } from '@reeve/sdk-core/history/history-client';
import {
  type ArchivedRun,
  type ChangeCount,
  type HistoryFilter,
  type IndexFilter,
  type TaskIdList,
  TaskIndex,
} from '@reeve/task-index';
import type { Outcome, TaskId } from '@reeve/tasks';

const PAGE_SIZE = 1_000;

/** Returns undefined if the filter matches only unfinished or pinned tasks. */
export function toHistoryFilter(filter: IndexFilter): HistoryFilter | undefined {
  const { state, phase, key, awaitingSignal, pinnedTo, isPinned, ...rest } = filter;
  const outcomes = state?.filter((one): one is Outcome => one !== 'waiting' && one !== 'running');
  if ((phase ?? key ?? awaitingSignal ?? pinnedTo ?? isPinned) !== undefined || outcomes?.length === 0)
    return undefined;
  return { ...rest, state: outcomes };
}

/** Indexes archived runs, so that they are summarized and counted like the tasks in the tree. */
export function indexArchived(runs: Iterable<ArchivedRun>, index: TaskIndex = new TaskIndex()): TaskIndex {
  for (const { taskId, spec, status } of runs) {
    index.ended(taskId, status);
    index.learnSpec(taskId, spec);
  }
  return index;
}

/** What a bulk change leaves out of history. */
export interface ArchivedMatches {
  /** The matches that a retry did not select, because they exist only in history. Unless `complete`, there may be more. */
  readonly archived?: { readonly tasks: number; readonly complete: boolean };
  readonly incomplete?: Incomplete;
}

interface Matches {
  readonly chosen: IndexFilter;
  /** The matches in the tree, found before this call. Retention may delete them meanwhile. */
  readonly live: Iterable<TaskId>;
  readonly counted: ChangeCount | undefined;
  readonly taskIds: Pick<TaskIdList, 'add'> | undefined;
}

/** Counts and collects the tasks of a bulk deletion that exist only in history. */
export async function addArchivedMatches(
  session: ReeveSession,
  { chosen, live, counted, taskIds }: Matches,
  signal: AbortSignal,
): Promise<{ readonly incomplete?: Incomplete }> {
  const { history } = session;
  const filter = toHistoryFilter(chosen);
  if (filter === undefined) return {};
  const selected = new Set(live);
  try {
    await history.requireNotDisabled({ signal });
    let before: TaskId | undefined;
    do {
      const page = await history.call('list', { filter, limit: PAGE_SIZE, before }, { signal });
      const others = page?.runs.filter(({ taskId }) => !selected.has(taskId)) ?? [];
      const index = indexArchived(await history.dropLive(others, { signal }));
      counted?.add(index.rows);
      for (const taskId of index.ids(chosen)) taskIds?.add(taskId);
      before = page?.next;
    } while (before !== undefined);
    return {};
  } catch (error) {
    return toIncomplete(error);
  }
}

/** Counts the matches that exist only in history, among its newest page. Returns no count if there is certainly none. */
export async function countArchivedMatches(
  { history }: ReeveSession,
  chosen: IndexFilter,
  signal: AbortSignal,
): Promise<ArchivedMatches> {
  const filter = toHistoryFilter(chosen);
  try {
    const page = filter && (await history.call('list', { filter, limit: PAGE_SIZE }, { signal }));
    const { length: tasks } = await history.dropLive(page?.runs ?? [], { signal });
    const complete = page?.next === undefined;
    return tasks === 0 && complete ? {} : { archived: { tasks, complete } };
  } catch (error) {
    return toIncomplete(error);
  }
}
