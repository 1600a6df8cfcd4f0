import { codeOf } from '@reeve/base';
import type { Coordination, RequestOptions } from '@reeve/client';
import { bulkRead } from '@reeve/sdk-core/connection/bulk-read';
import { writeMulti } from '@reeve/task-store';
import { buckets } from '@reeve/tasks';

/** Deletes a subtree in batches. Idempotent, so an interrupted call can be repeated. */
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

/** Deletes sibling znodes and their subtrees. */
async function removeAll(client: Coordination, paths: readonly string[], request: RequestOptions): Promise<void> {
  for (const path of await findNonEmptyBuckets(client, paths, request)) await removeTree(client, path, request);
  const toParts = (path: string) => [{ op: 'delete' as const, path }];
  const refusals = await writeMulti(client, { items: paths, toParts }, request);
  for (const [at, refusal] of refusals.entries()) {
    if (refusal?.code === 'not_empty') await removeTree(client, paths[at] as string, request);
  }
}

/** Finds the non-empty buckets in one read. Discovering them through failed deletes would take one write each. */
async function findNonEmptyBuckets(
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

/** Returns the child names, or undefined if the znode does not exist. */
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

/** Deletes a znode unless it has children. Returns whether it is gone. */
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
