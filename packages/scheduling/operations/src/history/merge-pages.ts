import type { TaskId } from '@reeve/tasks';

/** Tasks in descending order. If `next` is present, the source has not been searched beyond it. */
export interface Page<Task> {
  readonly tasks: readonly Task[];
  readonly next?: TaskId | undefined;
}

interface MergeOptions {
  readonly limit: number;
  /** The sort key. Default: the id. */
  readonly rank?: (taskId: TaskId) => string;
}

/**
 * Merges pages that start at the same cursor. The result ends where the first source stopped searching, so that the
 * next page skips nothing. For a task in several pages, the earliest page wins.
 */
export function mergePages<Task extends { readonly taskId: TaskId }>(
  pages: readonly Page<Task>[],
  { limit, rank = (taskId) => taskId }: MergeOptions,
): { readonly tasks: readonly Task[]; readonly next?: TaskId } {
  const descending = (a: TaskId, b: TaskId) => (rank(a) < rank(b) ? 1 : -1);
  const [end] = pages.flatMap(({ next }) => next ?? []).sort(descending);
  const byId = new Map(pages.toReversed().flatMap(({ tasks }) => tasks.map((task) => [task.taskId, task] as const)));
  const searched = [...byId.values()].filter(({ taskId }) => end === undefined || rank(taskId) >= rank(end));
  const tasks = searched.sort((a, b) => descending(a.taskId, b.taskId)).slice(0, limit);
  const next = searched.length > limit ? tasks.at(-1)?.taskId : end;
  return { tasks, ...(next !== undefined && { next }) };
}
