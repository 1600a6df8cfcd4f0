import { fallBackOn, ignoreCodes } from '@reeve/base';
import { type Coordination, type RequestOptions, readMany } from '@reeve/client';
import { writeMulti } from '@reeve/task-store';
import { buckets } from '@reeve/tasks';

/** Deletes a subtree in batches. Idempotent, so an interrupted call can be repeated. */
export async function removeTree(client: Coordination, path: string, request: RequestOptions): Promise<void> {
  for (;;) {
    const names = await namesIn(client, path, request);
    if (names === undefined) return;
    const children = names.map((name) => `${path}/${name}`);
    await removeAll(client, children, request);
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
  const results = await readMany(client, parts, { ...request, partsMax: buckets.length });
  return found.filter((_, at) => {
    const result = results[at];
    return result !== undefined && 'stat' in result && result.stat.numChildren > 0;
  });
}

const BUCKETS: ReadonlySet<string> = new Set(buckets);

/** Returns the child names, or undefined if the znode does not exist. */
export function namesIn(client: Coordination, path: string, request: RequestOptions) {
  return client.getChildren(path, request).catch(ignoreCodes('no_node'));
}

/** Deletes a znode unless it has children. Returns whether it is gone. */
export function removed(client: Coordination, path: string, request: RequestOptions): Promise<boolean> {
  const deletion = client.delete(path, request).catch(ignoreCodes('no_node'));
  return deletion.then(() => true, fallBackOn('not_empty', false));
}
