import type { RequestOptions } from '@reeve/client';
import type { PendingTask, TaskRecords } from '@reeve/scheduler';
import type { TaskId } from '@reeve/tasks';
import type { Target } from '../target.ts';
import { SignalStore } from '../waits/signal-store.ts';
import { readFirstOutlines, readOutlines } from './read-pages.ts';
import { toRecordResult, toSpecResult } from './read-records.ts';

/** A task, and which of its records are unread. Its spec is, until it has requirements. */
export type UnreadTask = Pick<PendingTask, 'taskId' | 'requirements' | 'retryUnread'>;

interface ReadTasksOptions extends RequestOptions {
  /** Stops after about this many bytes. The remaining tasks get no records. */
  readonly bytesMax?: number;
  /** Whether the caller already has a task's spec. */
  readonly hasSpec?: (taskId: TaskId) => boolean;
}

/** Reads the unread records of waiting tasks in bulk. Large specs lose their payloads. */
export async function readWaitingTasks(
  { client, layout }: Target,
  tasks: readonly UnreadTask[],
  { hasSpec, bytesMax, ...options }: ReadTasksOptions = {},
): Promise<readonly TaskRecords[]> {
  // Capture what is unread now, because the tasks may change before the replies arrive.
  const paths: string[] = [];
  const unread = tasks.map(({ taskId, requirements, retryUnread }) => {
    const spec = requirements === undefined && hasSpec?.(taskId) !== true;
    if (spec) paths.push(layout.task(taskId));
    if (retryUnread) paths.push(layout.retry(taskId));
    return { spec, retry: retryUnread };
  });
  const results = await (bytesMax === undefined
    ? readOutlines(client, paths, options)
    : readFirstOutlines(client, paths, { ...options, bytesMax }));
  let at = 0;
  const records = unread.map(({ spec, retry }): TaskRecords => {
    // A task's spec and retry record are read together or not at all.
    if (at === results.length) return {};
    const found = spec ? { spec: toSpecResult(results[at++]) } : {};
    return retry ? { retry: toRecordResult('retry', results[at++]), ...found } : found;
  });
  const waiting = [...records.keys()].filter((i) => awaitsSignal(records[i]));
  if (waiting.length === 0) return records;
  const taskIds = waiting.map((i) => (tasks[i] as UnreadTask).taskId);
  const pending = await new SignalStore(client, layout).listPending(taskIds, options);
  const signalsAt = new Map(waiting.map((i, at) => [i, pending[at] ?? []]));
  return records.map((found, i) => ({ ...found, signals: signalsAt.get(i) ?? [] }));
}

function awaitsSignal({ retry }: TaskRecords = {}): boolean {
  return retry?.kind === 'found' && (retry.value.suspended?.signals?.length ?? 0) > 0;
}
