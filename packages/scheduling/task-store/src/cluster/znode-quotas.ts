/*
 * The quota tree of the server, `/zookeeper/quota/<path>`. A quota without a limit makes the server count the znodes and
 * bytes below its path. The paths in that tree include the chroot.
 */

import { ignoreCodes } from '@reeve/base';
import type { Coordination, ReadPart, ReadResult, RequestOptions } from '@reeve/client';
import { isMissing, toZnode } from '../reads/read-records.ts';

const QUOTAS = '/zookeeper/quota';
const LIMITS = 'zookeeper_limits';
const STATS = 'zookeeper_stats';
const UNLIMITED = Buffer.from('count=-1,bytes=-1');

export type QuotaReader = Pick<Coordination, 'multiRead' | 'chroot'>;

/** What a quota has counted. */
export interface QuotaStats {
  readonly znodes: number;
  readonly bytes: number;
}

/** Returns the folder of a path's quota, for a request with `ignoreChroot`. */
export function toQuotaFolder({ chroot = '' }: QuotaReader, path: string): string {
  return QUOTAS + chroot + path;
}

/** Lists the quota folders of a path's ancestors and of the path itself, parents first. */
export function listQuotaFolders(client: QuotaReader, path: string): readonly string[] {
  const names = toQuotaFolder(client, path).slice(QUOTAS.length).split('/');
  return names.slice(1).map((_, at) => QUOTAS + names.slice(0, at + 2).join('/'));
}

export function toStatsRead(folder: string): ReadPart {
  return { op: 'getData', path: `${folder}/${STATS}` };
}

/** Returns undefined if there is no readable quota. */
export function parseStats(result: ReadResult | undefined): QuotaStats | undefined {
  const [, znodes, bytes] = /count=(\d+),bytes=(\d+)/.exec(String(toZnode(result)?.data)) ?? [];
  return bytes === undefined ? undefined : { znodes: Number(znodes), bytes: Number(bytes) };
}

/** Whether a path or one of its ancestors has a hard znode quota, or a quota that the client may not read. */
export async function mayHaveHardQuota(client: QuotaReader, path: string, options?: RequestOptions): Promise<boolean> {
  const limits = listQuotaFolders(client, path).map((folder) => `${folder}/${LIMITS}`);
  const found = await readFromServerRoot(client, limits, options);
  return found.some((result) => ('data' in result ? /HardLimit=\d/.test(String(result.data)) : !isMissing(result)));
}

/** Gives each path a quota without a limit, unless it has one. */
export function addQuotas(client: Coordination, paths: readonly string[], options?: RequestOptions): Promise<void> {
  const znodes = new Map<string, Buffer | null>();
  for (const path of paths) {
    for (const folder of listQuotaFolders(client, path)) znodes.set(folder, null);
    // The order matters: the stats znode shows what the limits znode has counted.
    for (const name of [LIMITS, STATS]) znodes.set(`${toQuotaFolder(client, path)}/${name}`, UNLIMITED);
  }
  return createMissing(client, znodes, options);
}

/** Removes a path's quota. Idempotent. */
export async function removeQuota(client: Coordination, path: string): Promise<void> {
  const folder = toQuotaFolder(client, path);
  for (const znode of [`${folder}/${STATS}`, `${folder}/${LIMITS}`, folder]) {
    // An operator may have set a quota below it.
    await client
      .multi([{ op: 'delete', path: znode }], { ignoreChroot: true })
      .catch(ignoreCodes('no_node', 'not_empty'));
  }
}

/** A refusal means that a concurrent caller has created one of the znodes, so every round makes progress. */
async function createMissing(
  client: Coordination,
  znodes: ReadonlyMap<string, Buffer | null>,
  options?: RequestOptions,
): Promise<void> {
  for (;;) {
    const found = await readFromServerRoot(client, [...znodes.keys()], options);
    const parts = [...znodes]
      .filter((_, at) => isMissing(found[at]))
      .map(([path, data]) => ({ op: 'create', path, data }) as const);
    if (parts.length === 0) return;
    if (await client.multi(parts, { ...options, ignoreChroot: true }).catch(ignoreCodes('node_exists'))) return;
  }
}

function readFromServerRoot(client: QuotaReader, paths: readonly string[], options: RequestOptions | undefined) {
  const parts = paths.map((path): ReadPart => ({ op: 'getData', path }));
  return client.multiRead(parts, { ...options, ignoreChroot: true });
}
