/*
 * How much the coordinators may hold. Reeve's own state their capacity and refuse writes themselves. Apache ZooKeeper
 * accepts writes until its heap is full, so there Reeve has it count the cluster's bytes, and its clients refuse (ADR 47).
 */

import { fallBackOn, ignoreCodes } from '@reeve/base';
import { MEBIBYTE } from '@reeve/base/units';
import { type RankedWrite, rankWrite, type WritePriority } from '@reeve/base/write-priority';
import {
  type Coordination,
  type GrowingPart,
  type ReadPart,
  type ReadResult,
  type RequestOptions,
  type WriteLimit,
  type WriteRule,
  ZNODE_HEAP_BYTES,
} from '@reeve/client';
import { BUCKET_FOLDERS, JOURNAL_FOLDERS, namespaceAt, namespacesFolder } from '@reeve/tasks';
import { toNames, toZnode } from '../reads/read-records.ts';
import { FEATURES_PATH } from './server-features.ts';
import {
  addQuotas,
  listQuotaFolders,
  parseStats,
  type QuotaReader,
  toQuotaFolder,
  toStatsRead,
} from './znode-quotas.ts';

/** Only Reeve's coordinators have it, once one has measured its machine. */
const CAPACITY_PATH = '/zookeeper/capacity';

/** What fits into ZooKeeper's default heap of 1,000 MiB, beside its last 500 transactions. */
const ZOOKEEPER_CAPACITY_BYTES = 400 * MEBIBYTE;

/** Lower than the ceilings of Reeve's coordinator, because that heap has no more room. */
const ZOOKEEPER_RULES: Readonly<Record<WritePriority, WriteRule>> = {
  new: { ceiling: 1, code: 'quota_exceeded' },
  detail: { ceiling: 1, code: 'throttled_op' },
  preferred: { ceiling: 1.06, code: 'quota_exceeded' },
  follow_up: { ceiling: 1.06, code: 'throttled_op' },
  result: { ceiling: 1.12, code: 'throttled_op' },
  progress: { ceiling: 1.18, code: 'throttled_op' },
};

/**
 * The folders that grow with tasks. ZooKeeper miscounts nested quotas, and the root of the default namespace contains the
 * others. So that one is counted folder by folder.
 */
const COUNTED_FOLDERS = [
  ...BUCKET_FOLDERS,
  ...JOURNAL_FOLDERS,
  'uniques',
  'notices',
  'idempotency',
  'holds',
  'schedules',
  'ticks',
];

export type Capacity =
  | { readonly server: 'reeve'; readonly capacityBytes: number }
  | {
      readonly server: 'zookeeper';
      readonly capacityBytes: number;
      /** The heap that all namespaces take, as far as they are counted. */
      readonly usedBytes: number;
      /** Whether the namespace that was asked about is counted. */
      readonly isCounted: boolean;
    };

/** Reads the capacity of the cluster that has the namespace at `root`. */
export async function readCapacity(client: QuotaReader, root: string, options?: RequestOptions): Promise<Capacity> {
  const cluster = toClusterRoot(root);
  const namespaces = toQuotaFolder(client, namespacesFolder(cluster));
  // An operator's quota on an ancestor counts in place of Reeve's own.
  const paths = [namespacesFolder(cluster), ...listCountedPaths(cluster)];
  const folders = [...new Set(paths.flatMap((path) => listQuotaFolders(client, path)))];
  const read = (parts: readonly ReadPart[]) => client.multiRead(parts, { ...options, ignoreChroot: true });
  const configuredPath = (client.chroot ?? '') + toSettingPath(root);
  const [stated, features, configured, listing, ...results] = await read([
    ...[CAPACITY_PATH, FEATURES_PATH, configuredPath].map((path) => ({ op: 'getData', path }) as const),
    { op: 'getChildren', path: namespaces },
    ...folders.map(toStatsRead),
  ]);
  if (stated?.ok || features?.ok) return { server: 'reeve', capacityBytes: parseBytes(stated) ?? Infinity };
  const inner = toNames(listing).map((name) => `${namespaces}/${name}`);
  if (inner.length > 0) results.push(...(await read(inner.map(toStatsRead))));
  const stats = new Map([...folders, ...inner].map((folder, at) => [folder, parseStats(results[at])]));
  let usedBytes = 0;
  for (const counted of stats.values()) usedBytes += counted ? counted.bytes + counted.znodes * ZNODE_HEAP_BYTES : 0;
  const isCounted = listCountedPaths(root).every((path) =>
    listQuotaFolders(client, path).some((folder) => stats.get(folder) !== undefined),
  );
  const capacityBytes = parseBytes(configured) ?? ZOOKEEPER_CAPACITY_BYTES;
  return { server: 'zookeeper', capacityBytes, usedBytes, isCounted };
}

/**
 * Like `readCapacity`, and makes ZooKeeper count the namespace. It stays uncounted if the client may not write quotas. A
 * quota on an ancestor is left to count it, because one further down would turn that one off.
 */
export async function startCounting(client: Coordination, root: string, options?: RequestOptions): Promise<Capacity> {
  const capacity = await readCapacity(client, root, options);
  if (capacity.server === 'reeve' || capacity.isCounted) return capacity;
  await addQuotas(client, listCountedPaths(root), options).catch(fallBackOn('no_auth', undefined));
  return readCapacity(client, root, options);
}

/** Sets the capacity of a cluster on ZooKeeper. Its root must exist, and the client must apply the roles of that root. */
export async function setZooKeeperCapacity(client: Coordination, root: string, bytes: number): Promise<void> {
  const [path, data] = [toSettingPath(root), Buffer.from(String(bytes))];
  const created = await client.create(path, data).catch(ignoreCodes('node_exists'));
  if (created === undefined) await client.setData(path, data);
}

/** Returns the `writeLimit` for a client of the cluster that has the namespace at `root`. */
export function toWriteLimit(root: string): WriteLimit {
  const prefix = `${toClusterRoot(root)}/`;
  return {
    async readUsage(client) {
      const capacity = await readCapacity(client, root);
      return capacity.server === 'zookeeper' ? capacity : undefined;
    },
    classify(part) {
      if (!part.path.startsWith(prefix)) return undefined;
      const below = part.path.slice(prefix.length).replace(/^namespaces\/[^/]+\//, '');
      const priority = rankWrite(toRankedWrite(part), below);
      return priority && ZOOKEEPER_RULES[priority];
    },
  };
}

function toRankedWrite(part: GrowingPart): RankedWrite {
  const kind = part.op === 'setData' ? 'set_data' : part.mode?.startsWith('ephemeral') ? 'create_ephemeral' : 'create';
  return { kind, bytes: part.data?.length ?? 0, readText: () => new TextDecoder().decode(part.data ?? undefined) };
}

function toClusterRoot(root: string): string {
  return namespaceAt(root)?.root ?? root;
}

function toSettingPath(root: string): string {
  return `${toClusterRoot(root)}/capacity`;
}

function listCountedPaths(root: string): readonly string[] {
  return namespaceAt(root) === undefined ? COUNTED_FOLDERS.map((folder) => `${root}/${folder}`) : [root];
}

function parseBytes(result: ReadResult | undefined): number | undefined {
  return Number(String(toZnode(result)?.data)) || undefined;
}
