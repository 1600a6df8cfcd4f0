import type { Coordination, RequestOptions } from '@reeve/client';

const FOLDERS_PER_READ = 100;

/** Nested namespaces have their own roles. */
const NAMESPACES = 'namespaces';

/** Yields the paths of all znodes in a namespace in batches, parents first. May miss znodes created meanwhile. */
export async function* walkZnodes(
  client: Coordination,
  root: string,
  options?: RequestOptions,
): AsyncGenerator<readonly string[]> {
  yield [root];
  const folders = [root];
  for (let some = folders.splice(0, FOLDERS_PER_READ); some.length > 0; some = folders.splice(0, FOLDERS_PER_READ)) {
    const found = await client.multiRead(
      some.map((path) => ({ op: 'getChildren', path })),
      options,
    );
    for (const [at, result] of found.entries()) {
      if (!('children' in result) || result.children.length === 0) continue;
      const folder = some[at] as string;
      const inside = result.children.map((name) => `${folder}/${name}`);
      yield inside;
      for (const path of inside) if (path !== `${root}/${NAMESPACES}`) folders.push(path);
    }
  }
}
