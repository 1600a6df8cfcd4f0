import type { Coordination } from '@reeve/client';
import type { TaskId, TaskSpec } from '@reeve/tasks';
import { sampleBuckets, UNFINISHED } from './bucket-sample.ts';
import { readBucketSizes } from './bucket-sizes.ts';
import { sampleSpecs } from './task-records.ts';
import { listBuckets, type Running, type ScanOptions } from './task-scan.ts';

/** The maximum number of waiting tasks to inspect for their parents. */
const INSPECTED_MAX = 1_000;

/** Counts, per worker, the running tasks that have a waiting child. */
export function parentsByWorker(running: Running, waiting: Iterable<TaskSpec>): ReadonlyMap<string, number> {
  const counts = new Map<string, number>();
  const parents = new Set([...waiting].map(({ parent }) => parent));
  for (const parent of parents) {
    const workerId = parent === undefined ? undefined : running.get(parent);
    if (workerId !== undefined) counts.set(workerId, (counts.get(workerId) ?? 0) + 1);
  }
  return counts;
}

/** Reads the oldest waiting tasks that could be children of a running task. */
export async function readPossibleChildren(
  client: Coordination,
  scan: ScanOptions,
  running: Running,
): Promise<readonly TaskSpec[]> {
  const [oldest] = [...running.keys()].toSorted();
  const { names } = sampleBuckets(await readBucketSizes(client, scan), UNFINISHED);
  const found: TaskId[] = [];
  for (const { asked, finished } of await listBuckets(client, scan, [...names])) {
    for (const taskId of asked) {
      if (oldest !== undefined && taskId > oldest && !finished.has(taskId) && !running.has(taskId)) found.push(taskId);
    }
  }
  const first = found.toSorted().slice(0, INSPECTED_MAX);
  return (await sampleSpecs(client, scan, first)).flatMap(({ record }) => record ?? []);
}
