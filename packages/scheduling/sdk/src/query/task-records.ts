import type { Coordination } from '@reeve/client';
import { TaskStore } from '@reeve/task-store';
import { buckets, type RecordResult, type RetryRecord, type TaskId, type TaskSpec } from '@reeve/tasks';
import { listFolders, type ScanOptions } from './task-scan.ts';

/** Reads the retry records of those of the tasks that have a readable one. */
export async function readRetries(
  client: Coordination,
  { layout, request }: ScanOptions,
  taskIds: readonly TaskId[],
): Promise<ReadonlyMap<TaskId, RetryRecord>> {
  return toFoundById(taskIds, await new TaskStore(client, layout).readRetries(taskIds, request));
}

/** Reads the specs of those of the tasks that have a readable one, without large payloads. */
export async function readSpecs(
  client: Coordination,
  { layout, request }: ScanOptions,
  taskIds: readonly TaskId[],
): Promise<ReadonlyMap<TaskId, TaskSpec>> {
  return toFoundById(taskIds, await new TaskStore(client, layout).readSpecOutlines(taskIds, request));
}

function toFoundById<T>(taskIds: readonly TaskId[], results: readonly RecordResult<T>[]): ReadonlyMap<TaskId, T> {
  const found = new Map<TaskId, T>();
  for (const [at, result] of results.entries()) {
    if (result.kind === 'found') found.set(taskIds[at] as TaskId, result.value);
  }
  return found;
}

/** Lists the tasks that have a znode in the buckets of `folder`. */
export async function listTaskIds(
  client: Coordination,
  scan: ScanOptions,
  folder: string,
): Promise<ReadonlySet<TaskId>> {
  const folders = await listFolders(
    client,
    buckets.map((bucket) => `${folder}/${bucket}`),
    scan.request,
  );
  return new Set(folders.flat());
}
