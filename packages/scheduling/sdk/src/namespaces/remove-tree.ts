import { codeOf } from '@reeve/base';
import type { Coordination, RequestOptions } from '@reeve/client';
import { writeMulti } from '@reeve/task-store';
import { buckets } from '@reeve/tasks';
import { bulkRead } from '../connection/bulk-read.ts';

/** Deletes a znode with all below it, many at a time. Idempotent: after an interruption it goes on. */
export async function removeTree(client: Coordination, path: string, request: RequestOptions): Promise<void> {
  for (;;) {
    const names = await namesIn(client, path, request);
    if (names === undefined) return;
    await removeAll(
      client,
      names.map((name) => `${path}/${name}`),
      request,
    );
    if (await removed(client, path, request)) return;
  }
}

/** Deletes these znodes, children of one, with all below them. */
async function removeAll(client: Coordination, paths: readonly string[], request: RequestOptions): Promise<void> {
  for (const path of await fullBuckets(client, paths, request)) await removeTree(client, path, request);
  const partsOf = (path: string) => [{ op: 'delete' as const, path }];
  const refusals = await writeMulti(client, { items: paths, partsOf }, request);
  for (const [at, refusal] of refusals.entries()) {
    if (refusal?.code === 'not_empty') await removeTree(client, paths[at] as string, request);
  }
}

/** Of the buckets among them, those that hold something: to find that out one by one would take a write for each. */
async function fullBuckets(
  client: Coordination,
  paths: readonly string[],
  request: RequestOptions,
): Promise<readonly string[]> {
  const found = paths.filter((path) => BUCKETS.has(path.slice(path.lastIndexOf('/') + 1)));
  const parts = found.map((path) => ({ op: 'getData', path }) as const);
  const results = await bulkRead(client, { parts, perRequest: buckets.length, request });
  return found.filter((_, at) => {
    const result = results[at];
    return result !== undefined && 'stat' in result && result.stat.numChildren > 0;
  });
}

const BUCKETS: ReadonlySet<string> = new Set(buckets);

/** The names of the children; undefined when there is no such znode. */
export async function namesIn(
  client: Coordination,
  path: string,
  request: RequestOptions,
): Promise<readonly string[] | undefined> {
  try {
    return await client.getChildren(path, request);
  } catch (error) {
    if (codeOf(error) !== 'no_node') throw error;
    return undefined;
  }
}

/** Deletes one znode, unless somebody has made another one below it. Says whether it is gone. */
export async function removed(client: Coordination, path: string, request: RequestOptions): Promise<boolean> {
  try {
    await client.delete(path, request);
    return true;
  } catch (error) {
    const code = codeOf(error);
    if (code === 'no_node') return true;
    if (code === 'not_empty') return false;
    throw error;
  }
}
