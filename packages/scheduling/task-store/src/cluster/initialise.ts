import { ignoreCodes } from '@reeve/base';
import type { Coordination, RequestOptions } from '@reeve/client';
import { BUCKET_FOLDERS, buckets, Layout, namespaceAt } from '@reeve/tasks';
import { DATA_VERSION, encodeDataRecord, readDataRecord, requireCurrentData } from '../migration/data-version.ts';
import { failedMultiPart, takeFitting } from '../multi-write.ts';
import { isMissing } from '../reads/read-records.ts';
import { TaskStoreError } from '../task-store-error.ts';
import { startCounting } from './capacity.ts';

/**
 * Creates the root znode, unless it exists. Call this before you load the roles: until the root exists, an operator can
 * create it with roles, and the folders would get the open ACLs of a cluster that has none.
 *
 * @throws TaskStoreError `roles_required` until an operator has created a root that must not be open
 */
export async function createRoot(client: Coordination, layout: Layout): Promise<void> {
  const isAbsent = await client.exists(layout.root).then((stat) => stat === undefined, ignoreCodes('no_auth'));
  if (isAbsent) await createWithRoot(client, layout, []);
}

/**
 * Creates the folders of a new root, and its data version. Idempotent, and safe for concurrent masters.
 *
 * @throws TaskStoreError `roles_required` until an operator has created a root that must not be open; `data_newer`
 */
export async function initialise(client: Coordination, layout: Layout, options?: RequestOptions): Promise<void> {
  // This znode is created last, so all others exist, or the migration adds them.
  if ((await client.exists(layout.primary, options)) !== undefined)
    return void (await readDataRecord(client, layout, options));
  await createWithRoot(client, layout, listRequiredFolders(layout).toSpliced(-1, 0, layout.dataVersion), options);
  // Tasks can be submitted from now on, also if no master has run yet.
  await startCounting(client, layout.root, options);
}

async function createWithRoot(
  client: Coordination,
  layout: Layout,
  folders: readonly string[],
  options?: RequestOptions,
): Promise<void> {
  await refuseLostNamespace(client, layout, options);
  try {
    const paths = [...ancestors(layout.root), ...folders];
    await createMissing(client, paths, { ...options, versionPath: layout.dataVersion });
  } catch (error) {
    const facts = error instanceof TaskStoreError ? error.facts : undefined;
    if (facts?.code !== 'not_initialisable' || facts.reason !== 'invalid_acl' || facts.path !== layout.root)
      throw error;
    throw new TaskStoreError({ code: 'roles_required', root: layout.root });
  }
}

/**
 * Like `initialise`. Under roles, a worker may not create the folders.
 *
 * @throws TaskStoreError `not_initialised` until a master has created them, and `data_not_migrated` until it has migrated them
 */
export async function initialiseForWorker(client: Coordination, layout: Layout): Promise<void> {
  try {
    await initialise(client, layout);
  } catch (error) {
    const facts = error instanceof TaskStoreError ? error.facts : undefined;
    const isDenied = facts?.code === 'not_initialisable' && facts.reason === 'no_auth';
    // Roles protect only the znodes below the root.
    if (!isDenied || !facts.path.startsWith(`${layout.root}/`)) throw error;
    if ((await client.exists(layout.primary)) === undefined)
      throw new TaskStoreError({ code: 'not_initialised', root: layout.root });
  }
  await requireCurrentData(client, layout);
}

/** Lists the folders of a new root, parents first. */
export function listRequiredFolders(layout: Layout): readonly string[] {
  const ofWorkers = [layout.workers, layout.assignments, layout.batches, layout.progress, layout.sensitive];
  // A submitter may not create these, and can send a signal as soon as it can submit.
  const ofSubmitters = [layout.signals, ...layout.signalAuditFolders, ...layout.auditLog.folders, layout.outboxes];
  const plain = [layout.masters, ...ofWorkers, ...ofSubmitters, layout.links, layout.requests, layout.deletions];
  const filled = [
    ...BUCKET_FOLDERS.map((name) => layout[name]),
    layout.uniques,
    layout.notices,
    layout.holds,
    layout.throttles,
  ].flatMap(withBuckets);
  return [...plain, layout.events, ...filled, layout.primary];
}

/** Namespaces are created explicitly, never by a client that still uses a deleted one. */
async function refuseLostNamespace(client: Coordination, layout: Layout, options?: RequestOptions): Promise<void> {
  const location = namespaceAt(layout.root);
  if (location === undefined || (await client.exists(new Layout(location.root).primary, options)) === undefined) return;
  throw new TaskStoreError({ code: 'namespace_unknown', namespace: location.namespace });
}

/** Creates missing bucketed folders. */
export async function addFolders(client: Coordination, folders: readonly string[]): Promise<void> {
  for (const folder of folders) {
    // The last bucket is created last, so all others exist.
    if ((await client.exists(`${folder}/${buckets.at(-1)}`)) !== undefined) continue;
    await createMissing(client, withBuckets(folder));
  }
}

/** Creates missing folders that have no buckets. */
export async function addPlainFolders(client: Coordination, folders: readonly string[]): Promise<void> {
  await createMissing(client, await findMissing(client, folders));
}

function withBuckets(folder: string): readonly string[] {
  return [folder, ...buckets.map((bucket) => `${folder}/${bucket}`)];
}

/**
 * Creates the znodes in order, with as few multis as their size allows. A refusal means that a concurrent caller has
 * created one of them, so every round makes progress.
 */
async function createMissing(
  client: Coordination,
  paths: readonly string[],
  { versionPath, ...options }: RequestOptions & { readonly versionPath?: string } = {},
): Promise<void> {
  for (let missing = paths; missing.length > 0; missing = await findMissing(client, missing, options)) {
    const creates = missing.map((path) => ({
      op: 'create' as const,
      path,
      data: path === versionPath ? encodeDataRecord({ version: DATA_VERSION }) : null,
    }));
    const parts = takeFitting(client, creates);
    try {
      await client.multi(parts, options);
      if (parts.length === missing.length) return;
    } catch (error) {
      const facts = failedMultiPart(error);
      if (facts === undefined) throw error;
      if (facts.code === 'node_exists') continue;
      const path = missing[facts.failedPart] as string;
      throw new TaskStoreError({ code: 'not_initialisable', path, reason: facts.code });
    }
  }
}

async function findMissing(client: Coordination, paths: readonly string[], options?: RequestOptions) {
  const parts = paths.map((path) => ({ op: 'getData', path }) as const);
  const found = await client.multiRead(parts, options);
  return paths.filter((_, at) => isMissing(found[at]));
}

/** `/a/b` gives `/a` and `/a/b`. */
function ancestors(root: string): readonly string[] {
  const names = root.split('/').filter((name) => name !== '');
  return names.map((_, i) => `/${names.slice(0, i + 1).join('/')}`);
}
