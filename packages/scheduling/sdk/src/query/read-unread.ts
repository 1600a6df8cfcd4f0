import type { Coordination, ReadResult, RequestOptions } from '@reeve/client';
import type { TaskIndex, UnreadPart, UnreadTask } from '@reeve/task-index';
import { readPages, runNumber, TaskStore, toSpecResult } from '@reeve/task-store';
import { findValue, type Layout, type RecordResult, type TaskId, type TaskSpec, type TaskStatus } from '@reeve/tasks';

interface Unread {
  readonly index: TaskIndex;
  readonly unread: readonly UnreadTask[];
  readonly layout: Layout;
  readonly request: RequestOptions;
  /** Whether to return the records. Otherwise their payloads and results are dropped as they arrive. */
  readonly keepsRecords?: boolean | undefined;
}

/** The records that were read, in the order of the tasks that needed them. */
export interface ReadRecords {
  readonly specs: readonly RecordResult<TaskSpec>[];
  readonly statuses: readonly RecordResult<TaskStatus>[];
}

/** Reads the records that an index is missing, and adds them to it. */
export async function readUnread(
  client: Coordination,
  { index, unread, layout, request, keepsRecords }: Unread,
): Promise<ReadRecords> {
  const idsNeeding = (part: UnreadPart) =>
    unread.filter(({ parts }) => parts.includes(part)).map(({ taskId }) => taskId);
  const wanted = { spec: idsNeeding('spec'), status: idsNeeding('status'), retry: idsNeeding('retry') };
  const store = new TaskStore(client, layout);
  const specs: RecordResult<TaskSpec>[] = [];
  const learnSpecs = async () => {
    const paths = wanted.spec.map((taskId) => layout.task(taskId));
    for await (const { start, results } of readPages(client, paths, request)) {
      const decoded = results.map(toSpecResult);
      each(wanted.spec.slice(start), decoded, (taskId, spec, at) =>
        index.learnSpec(taskId, spec, findRerunTime(results[at], spec)),
      );
      if (keepsRecords) specs.push(...decoded);
    }
  };
  const [, statuses, retries] = await Promise.all([
    learnSpecs(),
    keepsRecords ? store.readStatuses(wanted.status, request) : store.readStatusOutlines(wanted.status, request),
    store.readRetries(wanted.retry, request),
  ]);
  each(wanted.retry, retries, (taskId, record) => index.learnRetry(taskId, record));
  each(wanted.status, statuses, (taskId, status) => {
    if (status !== undefined) index.learnStatus(taskId, status);
  });
  return { specs, statuses: keepsRecords ? statuses : [] };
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
