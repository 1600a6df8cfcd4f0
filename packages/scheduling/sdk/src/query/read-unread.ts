import type { Coordination, ReadResult, RequestOptions } from '@reeve/client';
import type { TaskIndex, UnreadPart, UnreadTask } from '@reeve/task-index';
import { readAll, runNumber, TaskStore, toSpecResult } from '@reeve/task-store';
import { findValue, type Layout, type RecordResult, type TaskId, type TaskSpec, type TaskStatus } from '@reeve/tasks';

interface Unread {
  readonly index: TaskIndex;
  readonly unread: readonly UnreadTask[];
  readonly layout: Layout;
  readonly request: RequestOptions;
}

/** The records that were read, in the order of the tasks that needed them. */
export interface ReadRecords {
  readonly specs: readonly RecordResult<TaskSpec>[];
  readonly statuses: readonly RecordResult<TaskStatus>[];
}

/** Reads the records that an index is missing, and adds them to it. */
export async function readUnread(
  client: Coordination,
  { index, unread, layout, request }: Unread,
): Promise<ReadRecords> {
  const idsNeeding = (part: UnreadPart) =>
    unread.filter(({ parts }) => parts.includes(part)).map(({ taskId }) => taskId);
  const wanted = { spec: idsNeeding('spec'), status: idsNeeding('status'), retry: idsNeeding('retry') };
  const store = new TaskStore(client, layout);
  const [specs, statuses, retries] = await Promise.all([
    readAll(
      client,
      wanted.spec.map((taskId) => layout.task(taskId)),
      request,
    ),
    store.readStatuses(wanted.status, request),
    store.readRetries(wanted.retry, request),
  ]);
  const decoded = specs.map(toSpecResult);
  each(wanted.spec, decoded, (taskId, spec, at) => index.learnSpec(taskId, spec, findRerunTime(specs[at], spec)));
  each(wanted.retry, retries, (taskId, record) => index.learnRetry(taskId, record));
  each(wanted.status, statuses, (taskId, status) => {
    if (status !== undefined) index.learnStatus(taskId, status);
  });
  return { specs: decoded, statuses };
}

/** A manual retry rewrites the spec, so the znode's modification time is when the new run became due. */
function findRerunTime(result: ReadResult | undefined, spec: TaskSpec | undefined): number | undefined {
  if (result === undefined || !('data' in result)) return undefined;
  return runNumber(result.stat.version, spec) > 0 ? result.stat.mtime : undefined;
}

/** Skips unreadable records. The task's detail page reports those. */
function each<T>(
  taskIds: readonly TaskId[],
  readings: readonly RecordResult<T>[],
  learn: (taskId: TaskId, value: T | undefined, at: number) => void,
): void {
  for (const [at, reading] of readings.entries()) {
    if (reading.kind !== 'unreadable') learn(taskIds[at] as TaskId, findValue(reading), at);
  }
}
