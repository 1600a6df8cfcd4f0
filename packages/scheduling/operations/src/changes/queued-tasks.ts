import type { Session } from '@reeve/sdk-core/connection/session-access';
import { isQueuedAfter, readOutlines, toSpecResult } from '@reeve/task-store';
import { findValue, type RecordResult, type TaskId, type TaskSpec } from '@reeve/tasks';

export const TASKS_PER_READ = 200;

/** Task ids, newest first. */
export interface TaskIdSequence {
  readonly length: number;
  slice(start: number, end: number): readonly TaskId[];
}

/** Returns the tasks' specs without large payloads, except those that were submitted or retried after `queuedUntil`. */
export async function readQueued(
  session: Session,
  taskIds: readonly TaskId[],
  { queuedUntil, signal }: { readonly queuedUntil?: number | undefined; readonly signal: AbortSignal },
): Promise<ReadonlyMap<TaskId, RecordResult<TaskSpec>>> {
  const specs = new Map<TaskId, RecordResult<TaskSpec>>();
  for (const { taskId, spec, znode } of await readTaskOutlines(session, taskIds, signal))
    if (!znode || !isQueuedAfter({ znode, spec: findValue(spec) }, queuedUntil)) specs.set(taskId, spec);
  return specs;
}

/** Splits the tasks into slices of one read each. */
export function* slices(taskIds: TaskIdSequence): Iterable<readonly TaskId[]> {
  for (let start = 0; start < taskIds.length; start += TASKS_PER_READ)
    yield taskIds.slice(start, start + TASKS_PER_READ);
}

/** Splits tasks into batches. A selection may have millions of tasks, which are not copied at once. */
export function* toBatches(taskIds: Iterable<TaskId>, size: number): Iterable<readonly TaskId[]> {
  const batch: TaskId[] = [];
  for (const taskId of taskIds) if (batch.push(taskId) === size) yield batch.splice(0);
  if (batch.length > 0) yield batch;
}

/** Reads the specs of tasks without large payloads. A missing task has no `znode`. */
export async function readTaskOutlines(
  { connection, layout }: Session,
  taskIds: readonly TaskId[],
  signal: AbortSignal,
) {
  const paths = taskIds.map((taskId) => layout.task(taskId));
  const results = await connection.run((client, request) => readOutlines(client, paths, request), { signal });
  return results.map((result, at) => ({
    taskId: taskIds[at] as TaskId,
    spec: toSpecResult(result),
    znode: 'data' in result ? result : undefined,
  }));
}
