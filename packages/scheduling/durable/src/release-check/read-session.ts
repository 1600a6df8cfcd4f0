import { openAt } from '@reeve/access';
import { type Client, type ClientTls, connect } from '@reeve/client';
import type { ConnectOptions } from '@reeve/sdk';
import { resolveNamespace, resolveSecurity, resolveTarget, translateError } from '@reeve/sdk-core/connecting';
import { NamespaceStore } from '@reeve/task-store';
import { Layout } from '@reeve/tasks';
import { NAMESPACE_DEFAULT } from '@reeve/tasks/namespace-name';

interface ReadSession {
  readonly client: Client;
  readonly root: string;
  readonly namespace: string;
  readonly tls: ClientTls | undefined;
}

/** Runs `work` in a session with the defaults of `connect()`. @throws ReeveError */
export async function withReadSession<T>(
  options: Pick<ConnectOptions, 'connect' | 'root' | 'namespace' | 'auth' | 'tls'>,
  work: (session: ReadSession) => Promise<T>,
): Promise<T> {
  const { connect: servers, root: given } = resolveTarget(options);
  const { root } = new Layout(given);
  const namespace = resolveNamespace(options);
  const { auth, tls } = resolveSecurity(options);
  let client: Client | undefined;
  try {
    client = await openAt(root, (aclOf) => connect({ servers, auth, ...(tls && { tls }), aclOf }));
    // Check that the namespace exists: a misspelled one has no tasks, and the check would pass.
    if (namespace !== NAMESPACE_DEFAULT) {
      const cluster = new Layout(resolveTarget({ ...options, namespace: NAMESPACE_DEFAULT }).root);
      await new NamespaceStore(client, cluster.root).existing(namespace);
    }
    return await work({ client, root, namespace, tls });
  } catch (error) {
    throw translateError(error, servers, root);
  } finally {
    await client?.close();
  }
}
