import { codeOf, readInSizedBatches } from '@reeve/base';
import { type Acl, ClientError, type Coordination, type Znode } from '@reeve/client';
import { retrying } from '@reeve/recipes';
import { OPEN_ACL } from '@reeve/wire';
import type { ConflictChoice } from './conflict-choice.ts';
import type { ExportedZnode } from './export-format.ts';
import { inOrder } from './in-order.ts';
import { readDataLength } from './walk.ts';
import { groupByDepth } from './znode-path.ts';

/** The planned action for one znode. `conflict` means that it exists, differs, and is left unchanged. */
export type ImportAction = 'create' | 'overwrite' | 'unchanged' | 'conflict';

/** A znode with its destination and planned action. */
export interface Planned {
  readonly path: string;
  readonly action: ImportAction;
  readonly znode: ExportedZnode;
  /** The expected version when overwriting. */
  readonly version?: number;
}

export interface ImportReport {
  readonly created: number;
  readonly overwritten: number;
  readonly unchanged: number;
  readonly skipped: number;
  /** Znodes that the server rejected, with the error code. */
  readonly failed: readonly { readonly path: string; readonly code: string }[];
}

export interface ImportOptions {
  readonly client: Coordination;
  readonly root: string;
  readonly conflicts: ConflictChoice;
  readonly signal: AbortSignal;
  /** Returns the ACL for a znode that was exported with the open ACL, so that namespaces with roles stay protected. */
  readonly aclOf: (path: string) => readonly Acl[] | undefined;
}

/** Compares an export with the existing znodes and yields the action for each. Writes nothing. */
export async function* planImport(options: ImportOptions, znodes: readonly ExportedZnode[]): AsyncGenerator<Planned> {
  const read = async (exported: ExportedZnode) => {
    const path = destinationPath(options.root, exported.path);
    const znode = { ...exported, acl: exported.acl ?? options.aclOf(path) };
    const existing = await withRetry(options, path, () => readExisting(options.client, path));
    return { path, znode, existing };
  };
  const measure = (exported: ExportedZnode) => {
    const path = destinationPath(options.root, exported.path);
    return withRetry(options, path, () => readDataLength(options.client, path));
  };
  const reads = readInSizedBatches(znodes, { read, measure });
  const conflictAction = options.conflicts === 'overwrite' ? 'overwrite' : 'conflict';
  for await (const { path, znode, existing } of reads) {
    if (existing === undefined) yield { path, action: 'create', znode };
    else if (isSame(znode, existing)) yield { path, action: 'unchanged', znode };
    else yield { path, action: conflictAction, znode, version: existing.stat.version };
  }
}

/** Executes a plan, parents first. Rejected znodes are reported and their descendants skipped. */
export async function executeImport(options: ImportOptions, plan: readonly Planned[]): Promise<ImportReport> {
  const counts = { create: 0, overwrite: 0, unchanged: 0, conflict: 0 };
  const failed = new Map<string, string>();
  const parents = new Set<string>();
  for (const level of groupByDepth(plan, ({ path }) => path)) {
    const outcomes = inOrder(level, async (planned) => {
      if (options.signal.aborted) return 'aborted';
      const parent = planned.path.slice(0, planned.path.lastIndexOf('/'));
      if (parents.has(parent)) return 'parent_failed';
      return withRetry(options, planned.path, () => write(options.client, planned));
    });
    let at = 0;
    for await (const outcome of outcomes) {
      const { path, action } = level[at] as Planned;
      at += 1;
      if (outcome === 'done') counts[action] += 1;
      else if (outcome !== 'aborted') {
        failed.set(path, outcome);
        parents.add(path);
      }
    }
  }
  const { create: created, overwrite: overwritten, unchanged, conflict: skipped } = counts;
  const list = [...failed].map(([path, code]) => ({ path, code }));
  return { created, overwritten, unchanged, skipped, failed: list };
}

/** Writes one znode idempotently. Returns `done`, or the error code if the server rejects it. */
async function write(client: Coordination, { path, action, znode, version }: Planned): Promise<string> {
  if (action === 'unchanged' || action === 'conflict') return 'done';
  const acl = znode.acl ?? OPEN_ACL;
  try {
    if (action === 'create') await client.create(path, znode.data, { acl });
    else {
      await client.setData(path, znode.data, { version: version as number });
      await client.setAcl(path, acl);
    }
    return 'done';
  } catch (error) {
    const code = codeOf(error) ?? '';
    if (code === 'node_exists' || code === 'bad_version')
      return (await isAlreadyWritten(client, path, znode)) ? 'done' : code;
    if (error instanceof ClientError && refusals.has(code)) return code;
    throw error;
  }
}

const refusals: ReadonlySet<string> = new Set([
  'no_auth',
  'no_node',
  'invalid_acl',
  'no_children_for_ephemerals',
  'quota_exceeded',
  'invalid_argument',
]);

/** Checks whether an earlier attempt, whose reply was lost, already wrote the znode. */
async function isAlreadyWritten(client: Coordination, path: string, znode: ExportedZnode): Promise<boolean> {
  const existing = await readExisting(client, path);
  if (existing === undefined || !sameData(znode.data, existing.data)) return false;
  if (!isSame(znode, existing)) await client.setAcl(path, znode.acl ?? OPEN_ACL);
  return true;
}

type ExistingZnode = Znode & { readonly acl: readonly Acl[] };

async function readExisting(client: Coordination, path: string): Promise<ExistingZnode | undefined> {
  try {
    const [{ data, stat }, { acl }] = await Promise.all([client.getData(path), client.getAcl(path)]);
    return { data, stat, acl };
  } catch (error) {
    if (codeOf(error) === 'no_node') return undefined;
    throw error;
  }
}

function isSame(znode: ExportedZnode, existing: ExistingZnode): boolean {
  return sameData(znode.data, existing.data) && aclKey(znode.acl ?? OPEN_ACL) === aclKey(existing.acl);
}

function sameData(one: Buffer | null, other: Buffer | null): boolean {
  return one === null || other === null ? one === other : one.equals(other);
}

function aclKey(acl: readonly Acl[]): string {
  return JSON.stringify(acl.map(({ perms, id }) => [id.scheme, id.id, perms]).toSorted());
}

function destinationPath(root: string, path: string): string {
  if (path === '') return root;
  return root === '/' ? path : `${root}${path}`;
}

function withRetry<T>({ client, signal }: ImportOptions, path: string, work: () => Promise<T>): Promise<T> {
  return retrying({ client, path, stopped: signal }, work);
}
