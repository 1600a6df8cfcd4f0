import type { Coordination } from '@reeve/client';
import { sampleOutlines, TaskStore, toRecordResult, toSpecResult } from '@reeve/task-store';
import {
  bucketOf,
  buckets,
  findValue,
  type RecordResult,
  type RetryRecord,
  type TaskId,
  type TaskSpec,
  type TaskStatus,
} from '@reeve/tasks';
import { findRetryTime } from './read-unread.ts';
import { listFolders, type Running, type ScanOptions } from './task-scan.ts';

const RUNNING_READ_MAX = 10_000;

/** Reads the retry records of those of the tasks that have a readable one. */
export async function readRetries(
  client: Coordination,
  { layout, request }: ScanOptions,
  taskIds: readonly TaskId[],
): Promise<ReadonlyMap<TaskId, RetryRecord>> {
  return toFoundById(taskIds, await new TaskStore(client, layout).readRetries(taskIds, request));
}

/** Adds its retry record to each task that has one. Lists the records first, because most waiting tasks have none. */
export async function addRetries<Task extends { readonly taskId: TaskId }>(
  client: Coordination,
  scan: ScanOptions,
  tasks: readonly Task[],
): Promise<readonly (Task & { readonly retry?: RetryRecord })[]> {
  const retried = await listTaskIds(client, scan, { folder: scan.layout.retries, near: tasks });
  const taskIds = tasks.map(({ taskId }) => taskId).filter((taskId) => retried.has(taskId));
  const retries = await readRetries(client, scan, taskIds);
  return tasks.map((task) => {
    const retry = retries.get(task.taskId);
    return retry === undefined ? task : { ...task, retry };
  });
}

/** Reads the specs of those of the tasks that have a readable one, without large payloads. */
export async function readSpecs(
  client: Coordination,
  { layout, request }: ScanOptions,
  taskIds: readonly TaskId[],
): Promise<ReadonlyMap<TaskId, TaskSpec>> {
  return toFoundById(taskIds, await new TaskStore(client, layout).readSpecOutlines(taskIds, request));
}

/** Like `readSpecs`, for up to 10,000 of the running tasks. */
export function readRunningSpecs(client: Coordination, scan: ScanOptions, running: Running) {
  return readSpecs(client, scan, running.keys().take(RUNNING_READ_MAX).toArray());
}

/** A task of a sample. Its record is undefined if it is missing or unreadable. */
export interface Sampled<T> {
  readonly taskId: TaskId;
  readonly record: T | undefined;
  /** The number of tasks that it stands for. */
  readonly weight: number;
}

interface SampledSpec extends Sampled<TaskSpec> {
  /** When the task was retried by hand, if it was. */
  readonly retriedAt: number | undefined;
}

/** Reads all small specs and a sample of the large ones. The order of buckets is random enough for `taskIds`. */
export async function sampleSpecs(
  client: Coordination,
  { layout, request }: ScanOptions,
  taskIds: readonly TaskId[],
): Promise<readonly SampledSpec[]> {
  const paths = taskIds.map((taskId) => layout.task(taskId));
  return (await sampleOutlines(client, paths, request)).map(({ at, result, weight }) => {
    const record = findValue(toSpecResult(result));
    return { taskId: taskIds[at] as TaskId, record, weight, retriedAt: findRetryTime(result, record) };
  });
}

/** Like `sampleSpecs`, for final statuses. */
export async function sampleStatuses(
  client: Coordination,
  { layout, request }: ScanOptions,
  taskIds: readonly TaskId[],
): Promise<readonly Sampled<TaskStatus>[]> {
  const paths = taskIds.map((taskId) => layout.status(taskId));
  return (await sampleOutlines(client, paths, request)).map(({ at, result, weight }) => ({
    taskId: taskIds[at] as TaskId,
    record: findValue(toRecordResult('status', result)),
    weight,
  }));
}

function toFoundById<T>(taskIds: readonly TaskId[], results: readonly RecordResult<T>[]): ReadonlyMap<TaskId, T> {
  const found = new Map<TaskId, T>();
  for (const [at, result] of results.entries()) {
    if (result.kind === 'found') found.set(taskIds[at] as TaskId, result.value);
  }
  return found;
}

/** Lists the tasks that have a znode in the buckets of `folder`: in all, or in those of the tasks `near`. */
export async function listTaskIds(
  client: Coordination,
  scan: ScanOptions,
  { folder, near }: { readonly folder: string; readonly near?: readonly { readonly taskId: TaskId }[] },
): Promise<ReadonlySet<TaskId>> {
  const names = near === undefined ? buckets : [...new Set(near.map(({ taskId }) => bucketOf(taskId)))];
  const paths = names.map((bucket) => `${folder}/${bucket}`);
  return new Set((await listFolders(client, paths, scan.request)).flat());
}
