import type { ReeveSession } from '@reeve/sdk-core/connection/session-access';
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
  { connection, layout }: ReeveSession,
  taskIds: readonly TaskId[],
  { queuedUntil, signal }: { readonly queuedUntil?: number | undefined; readonly signal: AbortSignal },
): Promise<ReadonlyMap<TaskId, RecordResult<TaskSpec>>> {
  const paths = taskIds.map((taskId) => layout.task(taskId));
  const results = await connection.run((client, request) => readOutlines(client, paths, request), { signal });
  const specs = new Map<TaskId, RecordResult<TaskSpec>>();
  for (const [at, znode] of results.entries()) {
    const spec = toSpecResult(znode);
    const isLater = 'data' in znode && isQueuedAfter({ znode, spec: findValue(spec) }, queuedUntil);
    if (!isLater) specs.set(taskIds[at] as TaskId, spec);
  }
  return specs;
}

/** Splits the tasks into slices of one read each. */
export function* slices(taskIds: TaskIdSequence): Iterable<readonly TaskId[]> {
  for (let start = 0; start < taskIds.length; start += TASKS_PER_READ)
    yield taskIds.slice(start, start + TASKS_PER_READ);
}
