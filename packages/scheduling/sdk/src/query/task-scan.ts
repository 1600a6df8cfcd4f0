import type { Coordination, RequestOptions } from '@reeve/client';
import { readBatchedTasks } from '@reeve/task-store';
import { buckets, type Layout, type TaskId } from '@reeve/tasks';
import { bulkRead, namesOf } from '../connection/bulk-read.ts';

/** How many folders of tasks are listed by one request: a folder of a million tasks' bucket is 160 kB. */
const FOLDERS_PER_READ = 16;

/** The ids of one bucket. */
export interface Bucket {
  readonly name: string;
  readonly asked: readonly TaskId[];
  readonly finished: ReadonlySet<TaskId>;
}

/** Which worker is on which task. */
export type Running = ReadonlyMap<TaskId, string>;

/** What to scan. */
export interface ScanOptions {
  readonly layout: Layout;
  readonly request: RequestOptions;
}

/** Lists the tasks of buckets, of all unless `names` are given; a few at a time, so memory stays bounded. */
export async function* scanBuckets(
  client: Coordination,
  { layout, request }: ScanOptions,
  names: readonly string[] = buckets,
): AsyncGenerator<Bucket> {
  const perRead = FOLDERS_PER_READ / 2;
  for (let start = 0; start < names.length; start += perRead) {
    const some = names.slice(start, start + perRead);
    const paths = some.flatMap((name) => [`${layout.tasks}/${name}`, `${layout.statuses}/${name}`]);
    const folders = await listFolders(client, paths, request);
    for (const [at, name] of some.entries()) {
      yield { name, asked: folders[2 * at] ?? [], finished: new Set(folders[2 * at + 1]) };
    }
  }
}

/** Everything that is assigned now. What a lost worker had waits again, even if no primary has taken note of it yet. */
export async function scanAssignments(client: Coordination, { layout, request }: ScanOptions): Promise<Running> {
  const running = new Map(await readBatchedTasks(client, layout, request));
  const [workerIds = []] = await listFolders(client, [layout.workers], request);
  const paths = workerIds.map((workerId) => layout.assignmentsOf(workerId));
  for (const [at, taskIds] of (await listFolders(client, paths, request)).entries()) {
    for (const taskId of taskIds) running.set(taskId, workerIds[at] as string);
  }
  return running;
}

/** The names in each of these folders; none where a folder is not there. */
export async function listFolders(
  client: Coordination,
  paths: readonly string[],
  request: RequestOptions,
): Promise<readonly (readonly TaskId[])[]> {
  const parts = paths.map((path) => ({ op: 'getChildren', path }) as const);
  const results = await bulkRead(client, { parts, perRequest: FOLDERS_PER_READ, request });
  return results.map((result) => namesOf(result) as readonly TaskId[]);
}
