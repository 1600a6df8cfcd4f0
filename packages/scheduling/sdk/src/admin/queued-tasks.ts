import type { ChangeChoice } from '@reeve/task-index';
import { isQueuedAfter, readAll, toSpecResult } from '@reeve/task-store';
import { findValue, type RecordResult, type TaskId, type TaskSpec } from '@reeve/tasks';
import type { ReeveSession } from '../connection/session-access.ts';

const TASKS_PER_READ = 200;

/** Task ids, newest first. */
export interface TaskIdSequence {
  readonly length: number;
  slice(start: number, end: number): readonly TaskId[];
}

/** Returns the specs of the tasks, except those that were submitted or retried after `queuedUntil`. */
export async function readQueued(
  { connection, layout }: ReeveSession,
  taskIds: readonly TaskId[],
  { queuedUntil, signal }: { readonly queuedUntil?: number | undefined; readonly signal: AbortSignal },
): Promise<ReadonlyMap<TaskId, RecordResult<TaskSpec>>> {
  const paths = taskIds.map((taskId) => layout.task(taskId));
  const results = await connection.run((client, request) => readAll(client, paths, request), { signal });
  const specs = new Map<TaskId, RecordResult<TaskSpec>>();
  for (const [at, znode] of results.entries()) {
    const spec = toSpecResult(znode);
    const isLater = 'data' in znode && isQueuedAfter({ znode, spec: findValue(spec) }, queuedUntil);
    if (!isLater) specs.set(taskIds[at] as TaskId, spec);
  }
  return specs;
}

/** Returns the first `limit` tasks of a change. A task that was queued after the count does not use up the limit. */
export async function takeNewest(
  session: ReeveSession,
  taskIds: TaskIdSequence,
  { choice, limit, signal }: { readonly choice: ChangeChoice; readonly limit: number; readonly signal: AbortSignal },
): Promise<readonly TaskId[]> {
  // The finish time has already excluded such a task.
  if (choice.do === 'retry' || choice.do === 'delete') return taskIds.slice(0, limit);
  const taken: TaskId[] = [];
  for (let start = 0; start < taskIds.length && taken.length < limit; start += TASKS_PER_READ) {
    const some = taskIds.slice(start, start + TASKS_PER_READ);
    taken.push(...(await readQueued(session, some, { queuedUntil: choice.upTo, signal })).keys());
  }
  return taken.slice(0, limit);
}
