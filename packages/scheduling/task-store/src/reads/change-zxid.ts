import type { Coordination, RequestOptions } from '@reeve/client';
import { buckets, type Layout } from '@reeve/tasks';
import { listSmall, readSmall } from './read-records.ts';

const BUCKETED = ['tasks', 'statuses', 'retries'] as const;
const BY_WORKER = ['assignments', 'batches'] as const;

/** The folders below which a znode is created or deleted whenever a task changes its state. */
export const STATE_FOLDERS = [...BUCKETED, ...BY_WORKER] as const;

/** Returns the zxid of the latest change of any task's state. Its cost does not depend on the number of tasks. */
export async function readChangeZxid(client: Coordination, layout: Layout, options?: RequestOptions): Promise<number> {
  const [workerIds = []] = await listSmall(client, [layout.assignments], options);
  const paths = [
    ...BUCKETED.flatMap((folder) => buckets.map((bucket) => `${layout[folder]}/${bucket}`)),
    ...BY_WORKER.flatMap((folder) => workerIds.map((workerId) => `${layout[folder]}/${workerId}`)),
  ];
  const results = await readSmall(client, paths, options);
  return results.reduce((zxid, result) => ('stat' in result ? Math.max(zxid, result.stat.pzxid) : zxid), 0);
}
