import type { Coordination, RequestOptions } from '@reeve/client';
import {
  hasYielded,
  isDebounced,
  type Layout,
  type RecordResult,
  type TaskId,
  type TaskProgress,
  type TaskSpec,
} from '@reeve/tasks';
import { readAll, toRecordResult } from '../reads/read-records.ts';

interface Assigned {
  readonly taskId: TaskId;
  readonly progress?: TaskProgress;
  readonly spec: RecordResult<TaskSpec>;
}

/**
 * Marks the debounced tasks whose key a newer task took while they waited for a retry or a deferral. The assignment holds the serial key, so no
 * newer task can start between this read and the end of the attempt.
 */
export async function markSuperseded<Task extends Assigned>(
  client: Coordination,
  { layout, tasks }: { readonly layout: Layout; readonly tasks: readonly Task[] },
  options?: RequestOptions,
): Promise<readonly Task[]> {
  const retries = tasks.flatMap(({ taskId, progress, spec }) =>
    progress !== undefined && hasYielded(progress) && spec.kind === 'found' && isDebounced(spec.value)
      ? [{ taskId, path: layout.unique(spec.value.unique.hash) }]
      : [],
  );
  if (retries.length === 0) return tasks;
  const paths = retries.map(({ path }) => path);
  const results = await readAll(client, paths, options);
  const superseded = retries.filter(({ taskId }, at) => {
    const holder = toRecordResult('unique', results[at]);
    // A key is deleted only after its holder, which must then have been a newer task.
    return holder.kind === 'missing' || (holder.kind === 'found' && holder.value.taskId !== taskId);
  });
  const taskIds = new Set(superseded.map(({ taskId }) => taskId));
  return tasks.map((task) => (taskIds.has(task.taskId) ? { ...task, isSuperseded: true } : task));
}
