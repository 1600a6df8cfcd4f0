/*
 * The quota tree of the server, `/zookeeper/quota/<path>`. A quota without a limit makes the server count the znodes and
 * bytes below its path. The paths in that tree include the chroot.
 */

import { codeOf } from '@reeve/base';
import type { Coordination, ReadPart, ReadResult, RequestOptions, TransactionPart } from '@reeve/client';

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
  const text = result !== undefined && 'data' in result ? String(result.data) : '';
  const [, znodes, bytes] = /count=(\d+),bytes=(\d+)/.exec(text) ?? [];
  return bytes === undefined ? undefined : { znodes: Number(znodes), bytes: Number(bytes) };
}

/** Whether a path or one of its ancestors has a hard znode quota, or a quota that the client may not read. */
export async function mayHaveHardQuota(client: QuotaReader, path: string, options?: RequestOptions): Promise<boolean> {
  const limits = listQuotaFolders(client, path).map((folder) => `${folder}/${LIMITS}`);
  const found = await readFromServerRoot(client, limits, options);
  return found.some((result) =>
    result.ok ? 'data' in result && /HardLimit=\d/.test(String(result.data)) : result.code !== 'no_node',
  );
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
    await client.multi([{ op: 'delete', path: znode }], { ignoreChroot: true }).catch((error: unknown) => {
      // An operator may have set a quota below it.
      if (codeOf(error) !== 'no_node' && codeOf(error) !== 'not_empty') throw error;
    });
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
    const parts = [...znodes].flatMap(([path, data], at): TransactionPart[] => {
      const result = found[at];
      return result?.ok === false && result.code === 'no_node' ? [{ op: 'create', path, data }] : [];
    });
    try {
      if (parts.length > 0) await client.multi(parts, { ...options, ignoreChroot: true });
      return;
    } catch (error) {
      if (codeOf(error) !== 'node_exists') throw error;
    }
  }
}

function readFromServerRoot(client: QuotaReader, paths: readonly string[], options: RequestOptions | undefined) {
  const parts = paths.map((path): ReadPart => ({ op: 'getData', path }));
  return client.multiRead(parts, { ...options, ignoreChroot: true });
}
