import type { Coordination, Stat } from '@reeve/client';
import { buckets, type TaskId } from '@reeve/tasks';
import { listBuckets, type Running, type ScanOptions } from './task-scan.ts';

/** The task counts of a bucket. */
export interface BucketSize {
  readonly name: string;
  readonly asked: number;
  readonly finished: number;
}

/** A sample of buckets. Task ids are spread evenly, so it represents all of them. */
export interface BucketSample {
  readonly names: ReadonlySet<string>;
  /** The factor for extrapolating counts. 1 if no bucket was left out. */
  readonly factor: number;
}

/** What to count in a bucket, and the fraction of the read budget that this takes. */
export interface Sampling {
  readonly count: (size: BucketSize) => number;
  readonly cost: (size: BucketSize) => number;
}

/** The approximate budget of unfinished tasks to list, and likewise of finished ones. */
export const SAMPLED_MAX = 10_000;
/** The approximate budget of names to list when finding unfinished tasks. */
const NAMES_MAX = 200_000;

/** Samples waiting and running tasks. */
export const UNFINISHED: Sampling = {
  count: ({ asked, finished }) => asked - finished,
  cost: ({ asked, finished }) => Math.max((asked - finished) / SAMPLED_MAX, (asked + finished) / NAMES_MAX),
};
/** Samples finished tasks. */
export const FINISHED: Sampling = {
  count: ({ finished }) => finished,
  cost: ({ finished }) => finished / SAMPLED_MAX,
};

/** Picks the first non-empty buckets that fit the budget, and at least one. */
export function sampleBuckets(sizes: readonly BucketSize[], { count, cost }: Sampling): BucketSample {
  const names = new Set<string>();
  let [all, seen, spent] = [0, 0, 0];
  for (const size of sizes) {
    const counted = count(size);
    if (counted <= 0) continue;
    all += counted;
    spent += cost(size);
    if (spent > 1 && names.size > 0) continue;
    names.add(size.name);
    seen += counted;
  }
  return { names, factor: seen === 0 ? 1 : all / seen };
}

/** The tasks to read, and the factor for extrapolating their counts. */
export interface TaskSample {
  readonly taskIds: readonly TaskId[];
  readonly factor: number;
}

/**
 * Shrinks a sample by its own factor, but not below `sizeMin`. So a complete list stays complete, one that is nearly complete
 * still shows rare tasks, and a sample of a huge backlog, which would miss those at any size, is quick to read.
 */
export function thinSample({ taskIds, factor }: TaskSample, sizeMin: number): TaskSample {
  const step = Math.min(factor, taskIds.length / sizeMin);
  if (step <= 1) return { taskIds, factor };
  const length = Math.round(taskIds.length / step);
  const kept = Array.from({ length }, (_, at) => taskIds[Math.floor(at * step)] as TaskId);
  return { taskIds: kept, factor: (factor * taskIds.length) / length };
}

/** The fields of a stat that describe the children. */
type FolderStat = Pick<Stat, 'cversion' | 'numChildren' | 'pzxid'>;

/** The stats of a bucket's task and status znodes. */
export interface BucketStats {
  readonly name: string;
  readonly tasks: FolderStat;
  readonly statuses: FolderStat;
}

const NO_FOLDER: FolderStat = { cversion: 0, numChildren: 0, pzxid: 0 };

export async function readBucketStats(
  client: Coordination,
  { layout, request }: ScanOptions,
): Promise<readonly BucketStats[]> {
  const parts = [layout.tasks, layout.statuses].flatMap((folder) =>
    buckets.map((bucket) => ({ op: 'getData', path: `${folder}/${bucket}` }) as const),
  );
  const results = await client.multiRead(parts, request);
  const stats = results.map((result) => ('stat' in result ? result.stat : NO_FOLDER));
  return buckets.map((name, at) => ({
    name,
    tasks: stats[at] ?? NO_FOLDER,
    statuses: stats[buckets.length + at] ?? NO_FOLDER,
  }));
}

/** Reads the number of all tasks and of finished tasks per bucket, from znode stats. */
export async function readBucketSizes(client: Coordination, options: ScanOptions): Promise<readonly BucketSize[]> {
  const stats = await readBucketStats(client, options);
  return stats.map(({ name, tasks, statuses }) => ({ name, asked: tasks.numChildren, finished: statuses.numChildren }));
}

/** Lists the waiting tasks of a sample of the buckets. */
export async function listWaitingSample(
  client: Coordination,
  scan: ScanOptions,
  { sizes, running }: { readonly sizes: readonly BucketSize[]; readonly running: Running },
): Promise<TaskSample> {
  const { names, factor } = sampleBuckets(sizes, UNFINISHED);
  const taskIds = (await listBuckets(client, scan, [...names])).flatMap(({ asked, finished }) =>
    asked.filter((taskId) => !finished.has(taskId) && !running.has(taskId)),
  );
  return { taskIds, factor };
}

/** Counts the waiting and running tasks. */
export async function countUnfinished(client: Coordination, scan: ScanOptions): Promise<number> {
  const sizes = await readBucketSizes(client, scan);
  return sizes.reduce((sum, { asked, finished }) => sum + Math.max(0, asked - finished), 0);
}
