import type { Coordination, RequestOptions } from '@reeve/client';
import type { TaskIndex, UnreadPart, UnreadTask } from '@reeve/task-index';
import { TaskStore } from '@reeve/task-store';
import type { Layout, RecordResult, TaskId } from '@reeve/tasks';

interface Unread {
  readonly index: TaskIndex;
  readonly unread: readonly UnreadTask[];
  readonly layout: Layout;
  readonly request: RequestOptions;
}

/** Reads the records that an index is missing, and adds them to it. */
export async function readUnread(client: Coordination, { index, unread, layout, request }: Unread): Promise<void> {
  const idsNeeding = (part: UnreadPart) =>
    unread.filter(({ parts }) => parts.includes(part)).map(({ taskId }) => taskId);
  const wanted = { spec: idsNeeding('spec'), status: idsNeeding('status'), retry: idsNeeding('retry') };
  const store = new TaskStore(client, layout);
  const [specs, statuses, retries] = await Promise.all([
    store.readSpecs(wanted.spec, request),
    store.readStatuses(wanted.status, request),
    store.readRetries(wanted.retry, request),
  ]);
  each(wanted.spec, specs, (taskId, spec) => index.learnSpec(taskId, spec));
  each(wanted.retry, retries, (taskId, record) => index.learnRetry(taskId, record));
  each(wanted.status, statuses, (taskId, status) => {
    if (status !== undefined) index.learnStatus(taskId, status);
  });
}

/** Skips unreadable records. The task's detail page reports those. */
function each<T>(
  taskIds: readonly TaskId[],
  readings: readonly RecordResult<T>[],
  learn: (taskId: TaskId, value: T | undefined) => void,
): void {
  for (const [at, reading] of readings.entries()) {
    if (reading.kind !== 'unreadable')
      learn(taskIds[at] as TaskId, reading.kind === 'found' ? reading.value : undefined);
  }
}
