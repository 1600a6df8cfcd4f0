import { AccessStore, inheritRoles, openAt, ROLES } from '@reeve/access';
import { type Backoff, ignoreCodes, type Logger, MEBIBYTE, messageOf } from '@reeve/base';
import { retry } from '@reeve/base/async';
import { type Client, connect as connectClient } from '@reeve/client';
import { createRootWithRoles } from '@reeve/command/access/create-root';
import { dropRemoved } from '@reeve/command/access/removed-people';
import { parseMemory } from '@reeve/command/input/memory';
import { clientTls } from '@reeve/command/input/tls-files';
import type { Settings } from '@reeve/command/settings';
import { Mutex } from '@reeve/recipes';
import { connect as connectReeve } from '@reeve/sdk/reeve';
import { NamespaceStore } from '@reeve/task-store';
import { namespaceRoot } from '@reeve/tasks/namespace-name';
import type { Section, ServeConfig } from './config/schema.ts';

const BACKOFF: Backoff = { baseMs: 250, factor: 2, ceilingMs: 10_000, jitter: 0.5 };
/** The first attempts may run before the first master has initialised the cluster. */
const QUIET_FAILURES = 2;
/** Enough znodes to notice that an earlier start was interrupted while it applied the roles. */
const SAMPLED_ZNODES = 1_000;

interface SetupOptions extends Pick<Settings, 'connect' | 'root' | 'auth' | 'tls'> {
  readonly logger: Logger;
  readonly signal: AbortSignal;
}

/** Creates the root of a new cluster with its roles in effect, so that the components never create an open znode. */
export function createCluster(roles: Section<'roles'>, options: SetupOptions): Promise<void> {
  // A wrong operator password must not keep the masters of an existing cluster from starting. `setUpCluster` reports it.
  return retrySetup(() => createRoot(roles, options).catch(ignoreCodes('auth_failed', 'no_auth')), options);
}

/** Grants the configured roles and creates the namespaces. It only adds, so all members can run it at every start. */
export function setUpCluster(
  { roles, namespaces = {} }: Pick<ServeConfig, 'roles' | 'namespaces'>,
  options: SetupOptions,
): Promise<void> {
  const { root, signal } = options;
  const setUp = async () => {
    // Grant the roles first, because a new namespace copies the operators and masters of the default one.
    if (roles !== undefined) {
      await grantRoles(roles, root, options);
      await closeOpenNamespaces(options);
    }
    await createNamespaces(namespaces, options);
    for (const [namespace, settings] of Object.entries(namespaces)) {
      if (settings?.roles) await grantRoles(settings.roles, namespaceRoot({ root, namespace }), options);
    }
  };
  // Members that start together take turns, or one could apply the roles that another has only partly granted.
  const setUpAlone = async () => {
    // The lock needs the root, which `createCluster` has not created if the operator's login was rejected.
    if (roles !== undefined) await createRoot(roles, options);
    await withClient(options, (client) =>
      new Mutex(client, { path: `${root}/locks/serve-setup` }).run(setUp, { signal }),
    );
  };
  return retrySetup(setUpAlone, options);
}

function retrySetup(step: () => Promise<void>, { logger, signal }: SetupOptions): Promise<void> {
  const onError = (error: unknown, { failures }: { readonly failures: number }) => {
    if (failures <= QUIET_FAILURES) return;
    logger.warn(
      { event: 'setup_retrying', reason: messageOf(error) },
      'cannot apply the roles and namespaces; retrying',
    );
  };
  return retry(step, { backoff: BACKOFF, signal, onError });
}

async function withClient(options: SetupOptions, work: (client: Client) => Promise<void>): Promise<void> {
  const { connect: servers, root, auth, tls } = options;
  const client = await openAt(root, (aclOf) => connectClient({ servers, auth, ...clientTls(tls), aclOf }));
  await work(client).finally(() => client.close());
}

function createRoot(roles: Section<'roles'>, options: SetupOptions): Promise<void> {
  const { root, logger, signal } = options;
  return withClient(options, async (client) => {
    if ((await createRootWithRoles(client, { root, roles, signal })) === 'created')
      logger.info({ event: 'roles_applied', root }, 'applied the configured roles');
  });
}

function grantRoles(configured: Section<'roles'>, root: string, options: SetupOptions): Promise<void> {
  const { logger, signal } = options;
  return withClient({ ...options, root }, async (client) => {
    const { roles, removed } = await dropRemoved(client, [options.root, root], configured);
    for (const person of removed)
      logger.error(
        { event: 'role_not_granted', root, person },
        'a removed person is in the configured roles; skipping them. Delete the identity from the file, or run "reeve access readmit" and restart',
      );
    const store = new AccessStore(client, root);
    const record = await store.read({ signal });
    const lacking = ROLES.filter((role) => roles[role]?.some((identity) => !record.roles[role]?.includes(identity)));
    for (const role of lacking) await store.grant(role, roles[role] ?? [], { signal });
    const isApplied = lacking.length === 0 && record.state === 'in effect';
    if (isApplied && (await store.openness(SAMPLED_ZNODES, { signal })).open === 0) return;
    await store.apply({ signal });
    logger.info({ event: 'roles_applied', root }, 'applied the configured roles');
  });
}

/** A namespace that is older than the roles gets them too. */
function closeOpenNamespaces(options: SetupOptions): Promise<void> {
  const { root, signal } = options;
  return withClient(options, async (client) => {
    for (const namespace of await new NamespaceStore(client, root, { signal }).candidates()) {
      const to = namespaceRoot({ root, namespace });
      const record = await new AccessStore(client, to).read({ signal }).catch(ignoreCodes('no_auth'));
      if (record?.state === 'planned') await inheritRoles(client, { from: root, to, others: 'keep' }, { signal });
    }
  });
}

async function createNamespaces(namespaces: Section<'namespaces'>, options: SetupOptions): Promise<void> {
  if (Object.keys(namespaces).length === 0) return;
  const { connect, root, auth, tls, signal } = options;
  const reeve = await connectReeve({ connect, root, namespace: 'default', auth, ...clientTls(tls) });
  try {
    for (const [name, settings] of Object.entries(namespaces)) {
      await reeve.namespaces.create(name, { signal });
      const { tasks, bytes, workers } = settings ?? {};
      if ((tasks ?? bytes ?? workers) === undefined) continue;
      const quotas = { tasks, workers, bytes: bytes === undefined ? undefined : parseMemory(bytes) * MEBIBYTE };
      await reeve.namespaces.limit(name, quotas, { signal });
    }
  } finally {
    await reeve.close();
  }
}
