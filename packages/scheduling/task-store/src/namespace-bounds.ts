import { codeOf, ignoreCodes } from '@reeve/base';
import type { Coordination, MultiReadOptions, RequestOptions } from '@reeve/client';
import { decodeHistoryRecord, decodeNamespace, Layout, type NamespaceBounds, namespaceAt } from '@reeve/tasks';
import { addPlainFolders } from './initialise.ts';
import { TaskStoreError } from './task-store-error.ts';

/** The coordinators' quota subtree. */
const QUOTAS = '/zookeeper/quota';
const CAPACITY_PATH = '/zookeeper/capacity';

/** Reads the bounds of the namespace at `root`. The default namespace has none. */
export async function readBounds(
  client: Coordination,
  root: string,
  options?: RequestOptions,
): Promise<NamespaceBounds> {
  if (namespaceAt(root) === undefined) return {};
  const { data } = await client.getData(root, options);
  return data === null ? {} : (decodeNamespace(data).bounds ?? {});
}

/** Returns how many bytes of znodes the coordinators accept. Unknown on ZooKeeper, and behind a chroot without `ignoreChroot`. */
export async function readCapacityBytes(client: Coordination, options?: MultiReadOptions): Promise<number | undefined> {
  const [found] = await client.multiRead([{ op: 'getData', path: CAPACITY_PATH }], options);
  return (found !== undefined && 'data' in found && Number(String(found.data))) || undefined;
}

/** Whether a path or one of its ancestors has a hard znode quota, or a quota that the client may not read. */
export async function mayHaveHardQuota(client: Coordination, path: string, options?: RequestOptions): Promise<boolean> {
  const names = path.split('/').filter((name) => name !== '');
  const limits = names.map((_, at) => `${QUOTAS}/${names.slice(0, at + 1).join('/')}/zookeeper_limits`);
  const found = await client.multiRead(
    limits.map((limit) => ({ op: 'getData', path: limit })),
    options,
  );
  return found.some((result) =>
    result.ok ? 'data' in result && /HardLimit=\d/.test(String(result.data)) : result.code !== 'no_node',
  );
}

/** Rejects a new worker if the namespace is at its worker bound. @throws TaskStoreError `namespace_full` */
export async function requireRoomForWorker(client: Coordination, layout: Layout): Promise<void> {
  const { workers: max } = await readBounds(client, layout.root);
  if (max === undefined || (await client.getChildren(layout.workers)).length < max) return;
  const namespace = namespaceAt(layout.root)?.namespace ?? '';
  throw new TaskStoreError({ code: 'namespace_full', namespace, bound: 'workers', max });
}

/** Makes the coordinators count the bytes below a root, with a quota that has no limit. Idempotent. */
export async function countBytes(client: Coordination, root: string): Promise<void> {
  const names = `${QUOTAS}${root}`.split('/').slice(1);
  const folders = names.map((_, at) => `/${names.slice(0, at + 1).join('/')}`).slice(2);
  await addPlainFolders(client, folders);
  const unlimited = Buffer.from('count=-1,bytes=-1');
  // The order matters: the stats znode shows what the limits znode has counted.
  for (const name of ['zookeeper_limits', 'zookeeper_stats']) {
    await client.create(`${QUOTAS}${root}/${name}`, unlimited).catch(ignoreCodes('node_exists'));
  }
}

/** Returns the bytes below a root and in its blobs, or undefined if the coordinators do not count them. */
export async function countedBytes(client: Coordination, root: string): Promise<number | undefined> {
  const [stats, blobs] = await client.multiRead([
    { op: 'getData', path: `${QUOTAS}${root}/zookeeper_stats` },
    { op: 'getData', path: new Layout(root).blobs },
  ]);
  const stored = blobs !== undefined && 'data' in blobs ? decodeHistoryRecord('blobs', blobs.data) : undefined;
  const [, bytes] = /bytes=(\d+)/.exec(stats !== undefined && 'data' in stats ? String(stats.data) : '') ?? [];
  return bytes === undefined ? undefined : Number(bytes) + (stored?.bytes ?? 0);
}

/** Removes the counting quota. Idempotent. */
export async function forgetBytes(client: Coordination, root: string): Promise<void> {
  for (const name of ['/zookeeper_stats', '/zookeeper_limits', '']) {
    await client.delete(`${QUOTAS}${root}${name}`).catch((error: unknown) => {
      // An operator may have set a quota below it.
      if (codeOf(error) !== 'no_node' && codeOf(error) !== 'not_empty') throw error;
    });
  }
}
