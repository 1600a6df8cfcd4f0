import { chunk } from '@reeve/base';
import { type Coordination, type ReadResult, type RequestOptions, readMany } from '@reeve/client';
import { readBatchedTasks } from '@reeve/task-store';
import { buckets, type Layout, type TaskId } from '@reeve/tasks';

/** The number of buckets listed per request. With a million tasks, each listing is about 160 kB. */
const FOLDERS_PER_READ = 16;

/** The task ids in one bucket. */
export interface Bucket {
  readonly name: string;
  readonly asked: readonly TaskId[];
  readonly finished: ReadonlySet<TaskId>;
}

/** Maps each assigned task to its worker. */
export type Running = ReadonlyMap<TaskId, string>;

export interface ScanOptions {
  readonly layout: Layout;
  readonly request: RequestOptions;
}

/** Lists the tasks of all buckets, or of those in `names`, a few buckets at a time to bound memory. */
export async function* scanBuckets(
  client: Coordination,
  scan: ScanOptions,
  names: readonly string[] = buckets,
): AsyncGenerator<Bucket> {
  for (const some of chunk(names, FOLDERS_PER_READ / 2)) yield* await listBuckets(client, scan, some);
}

/** Lists buckets in one pipelined read, which saves a distant caller most round trips. The caller bounds their size. */
export async function listBuckets(
  client: Coordination,
  { layout, request }: ScanOptions,
  names: readonly string[],
): Promise<readonly Bucket[]> {
  const paths = names.flatMap((name) => [`${layout.tasks}/${name}`, `${layout.statuses}/${name}`]);
  const folders = await listFolders(client, paths, request);
  return names.map((name, at) => ({ name, asked: folders[2 * at] ?? [], finished: new Set(folders[2 * at + 1]) }));
}

/**
 * Reads the assignments of connected workers. Tasks of a lost worker count as waiting, even before the primary requeues
 * them.
 */
export async function scanAssignments(client: Coordination, { layout, request }: ScanOptions): Promise<Running> {
  const batched = await readBatchedTasks(client, layout, request);
  const running = new Map(batched.entries().map(([taskId, { workerId }]) => [taskId, workerId]));
  const [workerIds = []] = await listFolders(client, [layout.workers], request);
  const paths = workerIds.map((workerId) => layout.assignmentsOf(workerId));
  for (const [at, taskIds] of (await listFolders(client, paths, request)).entries()) {
    for (const taskId of taskIds) running.set(taskId, workerIds[at] as string);
  }
  return running;
}

/** Lists the children of each path. A missing znode has none. */
export async function listFolders(
  client: Coordination,
  paths: readonly string[],
  request: RequestOptions,
): Promise<readonly (readonly TaskId[])[]> {
  const parts = paths.map((path) => ({ op: 'getChildren', path }) as const);
  const results = await readMany(client, parts, { ...request, partsMax: FOLDERS_PER_READ });
  return results.map((result) => toChildNames(result) as readonly TaskId[]);
}

/** Returns the child names of a read, or none if the znode does not exist. */
export function toChildNames(result: ReadResult | undefined): readonly string[] {
  return result !== undefined && 'children' in result ? result.children : [];
}
