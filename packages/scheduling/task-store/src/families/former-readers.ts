import type { TaskId } from '@reeve/tasks';
import { readSpecOutlines } from '../reads/read-pages.ts';
import type { Target } from '../target.ts';
import { hasOwnId } from './child-id.ts';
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
  const restartedAt = (reader: TaskId) => readers.get(reader)?.value.restarted?.at ?? 0;
  const older = tasks.filter((task) => task.readers.some((reader) => task.finishedAt <= restartedAt(reader)));
  const olderIds = older.map(({ taskId }) => taskId);
  const specs = await readSpecs(target, olderIds);
  const withOwnIds = older.flatMap((task) => task.readers.filter((reader) => hasOwnId(task.taskId, reader)));
  const linked = new Set<string>();
  for (const taskId of new Set(withOwnIds)) {
    const spec = readers.get(taskId)?.value;
    if (spec?.restarted === undefined) continue;
    for (const entry of (await readStoredRecord(target, { taskId, spec }))?.entries ?? [])
      if (entry.kind === 'child' && entry.run >= spec.restarted.firstRun) linked.add(`${taskId} ${entry.taskId}`);
  }
  return tasks.map(({ taskId, finishedAt, readers: own }) => {
    const stored = specs.get(taskId);
    if (stored === undefined) return [];
    const reachableUntil = Math.max(finishedAt, stored.ctime + (stored.value.unique?.forMs ?? 0));
    return own.filter((reader) => reachableUntil <= restartedAt(reader) && !linked.has(`${reader} ${taskId}`));
  });
}

async function readSpecs(target: Target, taskIds: readonly TaskId[]) {
  const results = await readSpecOutlines(target, taskIds);
  return new Map(results.map((found, at) => [taskIds[at], found.kind === 'found' ? found : undefined]));
}
