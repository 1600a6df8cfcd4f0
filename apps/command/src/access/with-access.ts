import type { AccessStore as Store } from '@reeve/access';
import { codeOf } from '@reeve/base';
import type { Client } from '@reeve/client';
import { type Context, withClient } from '../context.ts';

/** Runs `work` with the roles of the selected namespace. */
export async function withAccess<T>(
  context: Context,
  work: (store: Store, signal: AbortSignal, client: Client) => Promise<T>,
): Promise<T> {
  const { AccessStore } = await import('@reeve/access');
  const { root } = context.settings;
  return withClient(context, async (client: Client) => {
    const store = new AccessStore(client, root);
    try {
      return await work(store, context.signal, client);
    } catch (error) {
      if (codeOf(error) !== 'no_node') throw error;
      // Roles can be granted before the first master has created the root znode.
      const { ensureRoot } = await import('@reeve/operations/namespaces/namespace-roots');
      await ensureRoot(client, root);
      return work(store, context.signal, client);
    }
  });
}
