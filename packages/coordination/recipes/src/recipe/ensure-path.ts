import { codeOf } from '@reeve/base';
import type { Coordination, CreateMode } from '@reeve/client';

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
  try {
    return await client.create(path, data, { mode });
  } catch (error) {
    if (codeOf(error) !== 'no_node') throw error;
  }
  await ensurePath(client, path.slice(0, path.lastIndexOf('/')));
  return client.create(path, data, { mode });
}
