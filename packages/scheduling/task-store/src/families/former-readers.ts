import type { TaskId, TaskSpec } from '@reeve/tasks';
import { readOutlines } from '../reads/read-pages.ts';
import { toSpecResult } from '../reads/read-records.ts';
import { hasOwnId } from './child-id.ts';
import type { Target } from './family-task.ts';
import { readStoredRecord } from './record-pages.ts';

/** A finished task, with its parent and the tasks that have joined it. */
export interface ReadTask {
  readonly taskId: TaskId;
  /** On the coordinators' clock. */
  readonly finishedAt: number;
  readonly readers: readonly TaskId[];
}

/**
 * Returns, for each task, the readers that have restarted since it finished, and so never read it again. A new run can still
 * reach such a task by its own id, or by joining it during its throttle.
 */
export async function findFormerReaders(
  target: Target,
  tasks: readonly ReadTask[],
): Promise<readonly (readonly TaskId[])[]> {
  const readers = await readSpecs(target, [...new Set(tasks.flatMap((task) => task.readers))]);
  const restartedAt = (reader: TaskId) => readers.get(reader)?.spec.restarted?.at ?? 0;
  const older = tasks.filter((task) => task.readers.some((reader) => task.finishedAt <= restartedAt(reader)));
  const specs = await readSpecs(
    target,
    older.map(({ taskId }) => taskId),
  );
  const withOwnIds = older.flatMap((task) => task.readers.filter((reader) => hasOwnId(task.taskId, reader)));
  const linked = new Set<string>();
  for (const taskId of new Set(withOwnIds)) {
    const spec = readers.get(taskId)?.spec;
    if (spec?.restarted === undefined) continue;
    for (const entry of (await readStoredRecord(target, { taskId, spec }))?.entries ?? [])
      if (entry.kind === 'child' && entry.run >= spec.restarted.firstRun) linked.add(`${taskId} ${entry.taskId}`);
  }
  return tasks.map(({ taskId, finishedAt, readers: own }) => {
    const stored = specs.get(taskId);
    if (stored === undefined) return [];
    const reachableUntil = Math.max(finishedAt, stored.ctime + (stored.spec.unique?.forMs ?? 0));
    return own.filter((reader) => reachableUntil <= restartedAt(reader) && !linked.has(`${reader} ${taskId}`));
  });
}

async function readSpecs(
  { client, layout }: Target,
  taskIds: readonly TaskId[],
): Promise<ReadonlyMap<TaskId, { readonly spec: TaskSpec; readonly ctime: number }>> {
  const paths = taskIds.map((taskId) => layout.task(taskId));
  const results = paths.length === 0 ? [] : (await readOutlines(client, paths)).map(toSpecResult);
  return new Map(
    results.flatMap((found, at) =>
      found.kind === 'found' ? [[taskIds[at] as TaskId, { spec: found.value, ctime: found.ctime }] as const] : [],
    ),
  );
}
