import type { TaskPage, TaskSummary } from '@reeve/console/answers';

/** The displayed rows and the number of newer tasks. */
export interface StableRows {
  readonly page: TaskPage | undefined;
  readonly newer: number;
}

/** Returns the ids of displayed tasks that have dropped off the newest page, to be fetched by id. */
export function pushedOut(shown: TaskPage | undefined, data: TaskPage | undefined): readonly string[] {
  const known = new Set(data?.tasks.map(({ taskId }) => taskId));
  return (shown?.tasks ?? []).map(({ taskId }) => taskId).filter((taskId) => !known.has(taskId));
}

/** Updates the displayed rows in place and only counts newer tasks, so that rows do not move under the pointer. */
export function stabilizeRows(
  shown: TaskPage | undefined,
  data: TaskPage | undefined,
  others: readonly TaskSummary[] = [],
): StableRows {
  const [top] = shown?.tasks ?? [];
  if (shown === undefined || data === undefined || top === undefined) return { page: data ?? shown, newer: 0 };
  const newer = data.tasks.filter(({ taskId }) => taskId > top.taskId).length;
  if (newer === 0) return { page: data, newer };
  const fresh = new Map([...others, ...data.tasks].map((task) => [task.taskId, task]));
  return { page: { ...shown, tasks: shown.tasks.map((task) => fresh.get(task.taskId) ?? task) }, newer };
}
