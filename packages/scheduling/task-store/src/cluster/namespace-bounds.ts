import type { Coordination, RequestOptions } from '@reeve/client';
import { decodeHistoryRecord, decodeRecord, Layout, type NamespaceBounds, namespaceAt } from '@reeve/tasks';
import { readZnode } from '../reads/read-records.ts';
import { TaskStoreError } from '../task-store-error.ts';
import { parseStats, toQuotaFolder, toStatsRead } from './znode-quotas.ts';

/** Reads the bounds of the namespace at `root`. The default namespace has none. */
export async function readBounds(
  client: Coordination,
  root: string,
  options?: RequestOptions,
): Promise<NamespaceBounds> {
  if (namespaceAt(root) === undefined) return {};
  const { data } = await client.getData(root, options);
  return data === null ? {} : (decodeRecord('namespace', data).bounds ?? {});
}

/** Rejects a new worker if the namespace is at its worker bound. @throws TaskStoreError `namespace_full` */
export async function requireRoomForWorker(client: Coordination, layout: Layout): Promise<void> {
  const { workers: max } = await readBounds(client, layout.root);
  if (max === undefined || (await client.getChildren(layout.workers)).length < max) return;
  const namespace = namespaceAt(layout.root)?.namespace ?? '';
  throw new TaskStoreError({ code: 'namespace_full', namespace, bound: 'workers', max });
}

/** Returns the bytes below a root and in its blobs, or undefined if the coordinators do not count them. */
export async function countedBytes(client: Coordination, root: string): Promise<number | undefined> {
  const [[stats], blobs] = await Promise.all([
    client.multiRead([toStatsRead(toQuotaFolder(client, root))], { ignoreChroot: true }),
    readZnode(client, new Layout(root).blobs),
  ]);
  const stored = blobs && decodeHistoryRecord('blobs', blobs.data);
  const bytes = parseStats(stats)?.bytes;
  return bytes === undefined ? undefined : bytes + (stored?.bytes ?? 0);
}
