import type { Coordination } from '@reeve/client';
import { type BucketSize, sampleBuckets, UNFINISHED } from '@reeve/sdk-core/waiting/bucket-sample';
import { addRetries, sampleSpecs } from '@reeve/sdk-core/waiting/task-records';
import { listBuckets, type Running, type ScanOptions } from '@reeve/sdk-core/waiting/task-scan';
import type { RetryRecord, TaskId, TaskSpec } from '@reeve/tasks';

/** A waiting task of a sample. */
interface SampledTask {
  readonly taskId: TaskId;
  /** Undefined if it is missing or unreadable. */
  readonly spec: TaskSpec | undefined;
  readonly retry?: RetryRecord;
  readonly retriedAt: number | undefined;
  /** The number of tasks that it stands for. */
  readonly weight: number;
}

/** What the sampled tasks are taken from. */
export interface TaskPopulation {
  readonly sizes: readonly BucketSize[];
  readonly running: Running;
}

/** Reads all waiting tasks, or a sample of them. The oldest of the sampled buckets comes first, as a copy with the weight 0. */
export async function sampleWaiting(
  client: Coordination,
  scan: ScanOptions,
  { sizes, running }: TaskPopulation,
): Promise<readonly SampledTask[]> {
  const { names, factor } = sampleBuckets(sizes, UNFINISHED);
  const taskIds: TaskId[] = [];
  for (const { asked, finished } of await listBuckets(client, scan, [...names])) {
    for (const taskId of asked) if (!finished.has(taskId) && !running.has(taskId)) taskIds.push(taskId);
  }
  // One read for all buckets: a read per bucket would take hundreds of round trips.
  const [sampled, first] = await Promise.all([
    sampleSpecs(client, scan, taskIds),
    sampleSpecs(client, scan, taskIds.toSorted().slice(0, 1)),
  ]);
  const tasks = [...first.map((task) => ({ ...task, weight: 0 })), ...sampled].map(({ record, weight, ...task }) => ({
    ...task,
    spec: record,
    weight: weight * factor,
  }));
  return addRetries(client, scan, tasks);
}

/** The result of `sampleWaiting`, with its population. */
export interface WaitingSample extends TaskPopulation {
  readonly waiting: readonly SampledTask[];
}
