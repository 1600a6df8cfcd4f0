import { codeOf, ignoreCodes } from '@reeve/base';
import type { Coordination, CreateMode, WatchOptions, Znode } from '@reeve/client';

/** Creates `path` and any missing ancestors as persistent znodes, like `mkdir -p`. */
export async function ensurePath(client: Coordination, path: string): Promise<void> {
  try {
    await client.create(path, null);
  } catch (error) {
    const code = codeOf(error);
    if (code === 'node_exists') return;
    // Without create permission on the parent, the server returns `no_auth` even if the znode exists.
    if (code === 'no_auth' && (await client.exists(path)) !== undefined) return;
    const slash = path.lastIndexOf('/');
    if (code !== 'no_node' || slash <= 0) throw error;
    await ensurePath(client, path.slice(0, slash));
    await ensurePath(client, path);
  }
}

/** Creates a znode and any missing ancestors. Returns the created path, including any sequence suffix. */
export async function createUnder(
  client: Coordination,
  path: string,
  options: { readonly data: Uint8Array; readonly mode: CreateMode },
): Promise<string> {
  const { data, mode } = options;
  const created = await client.create(path, data, { mode }).catch(ignoreCodes('no_node'));
  if (created !== undefined) return created;
  await ensurePath(client, path.slice(0, path.lastIndexOf('/')));
  return client.create(path, data, { mode });
}

/** Creates a container, as Curator does for parents, so that the server deletes it once it is empty. */
export async function ensureContainer(client: Coordination, path: string): Promise<void> {
  try {
    await client.create(path, null, { mode: 'container' });
  } catch (error) {
    const code = codeOf(error);
    if (code === 'engine_unsupported') return ensurePath(client, path);
    const slash = path.lastIndexOf('/');
    if (code === 'node_exists') return;
    if (code !== 'no_node' || slash <= 0) throw error;
    // Create only the missing ancestors: ACLs may forbid creating children higher up.
    await ensurePath(client, path.slice(0, slash));
    await ensureContainer(client, path);
  }
}

/** Reads a znode, and first creates it with the data `initial` if it is missing. */
export async function readOrCreate(
  client: Coordination,
  path: string,
  { initial, ...options }: WatchOptions & { readonly initial: Uint8Array },
): Promise<Znode> {
  for (;;) {
    const znode = await client.getData(path, options).catch(ignoreCodes('no_node'));
    if (znode !== undefined) return znode;
    await createUnder(client, path, { data: initial, mode: 'persistent' }).catch(ignoreCodes('node_exists'));
  }
}
