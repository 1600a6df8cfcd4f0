import { codeOf, walkLimited } from '@reeve/base';
import type { Acl, Coordination, Stat } from '@reeve/client';
import { childPath, NO_SESSION } from '@reeve/wire';
import { MigrationError } from './migration-error.ts';
import type { Scope } from './scope.ts';

/** Maximum concurrent reads of a walk. Each can return up to 1 MB. */
export const READS_MAX = 256;

export interface ZnodeRecord {
  readonly path: string;
  readonly data: Buffer | null;
  readonly acl: readonly Acl[];
  /** The stat returned with the data, which is read first. */
  readonly stat: Stat;
}

/** Visits a znode and decides whether to descend into its children. */
export type Visit = (record: ZnodeRecord) => Promise<'descend' | 'skip'>;

/** A read-only view of the source or the target. */
export interface Side {
  readonly name: 'source' | 'target';
  readonly tree: Pick<Coordination, 'exists' | 'getData' | 'getAcl' | 'getChildren' | 'multiRead'>;
}

/**
 * Walks the subtrees concurrently, within the scope. A parent's visit completes before its children are visited. Znodes
 * deleted during the walk are skipped.
 *
 * @throws MigrationError `unreadable` or `acl_masked`
 */
export function walk(side: Side, roots: readonly string[], scope: Scope, visit: Visit): Promise<void> {
  return walkPaths(side, { roots, scope }, async (path) => {
    const record = await readZnode(side, path);
    return record !== undefined && (await visit(record)) === 'descend' && record.stat.numChildren > 0;
  });
}

/** Like `walk`, without reading the data. */
export function walkStats(
  side: Side,
  subtrees: Subtrees,
  visit: (path: string, stat: Stat) => 'descend' | 'skip',
): Promise<void> {
  return walkPaths(side, subtrees, async (path) => {
    const stat = await unlessGone(side.tree.exists(path), { side, path });
    return stat !== undefined && visit(path, stat) === 'descend' && stat.numChildren > 0;
  });
}

interface Subtrees {
  readonly roots: readonly string[];
  readonly scope: Scope;
}

/** @param visit resolves to whether the znode has children to visit */
function walkPaths(side: Side, { roots, scope }: Subtrees, visit: (path: string) => Promise<boolean>): Promise<void> {
  return walkLimited(roots, READS_MAX, async (path) => {
    const names = (await visit(path)) ? await listChildren(side, path) : [];
    return names.map((name) => childPath(path, name)).filter((child) => scope.includes(child));
  });
}

/** Reads a znode's data and ACL. Returns `undefined` if it does not exist. */
export async function readZnode(side: Side, path: string): Promise<ZnodeRecord | undefined> {
  const [data, acl] = await Promise.all([
    unlessGone(side.tree.getData(path), { side, path }),
    unlessGone(side.tree.getAcl(path), { side, path }),
  ]);
  if (data === undefined || acl === undefined) return undefined;
  if (acl.acl.some(isMasked)) throw new MigrationError({ code: 'acl_masked', side: side.name, path });
  return { path, data: data.data, acl: acl.acl, stat: data.stat };
}

/** Lists a znode's children. A missing znode has none. */
export async function listChildren(side: Side, path: string): Promise<readonly string[]> {
  return (await unlessGone(side.tree.getChildren(path), { side, path })) ?? [];
}

/** Awaits a read, mapping `no_node` to `undefined`. @throws MigrationError `unreadable` */
async function unlessGone<T>(
  answer: Promise<T>,
  asked: { readonly side: Side; readonly path: string },
): Promise<T | undefined> {
  try {
    return await answer;
  } catch (error) {
    if (codeOf(error) === 'no_node') return undefined;
    if (codeOf(error) !== 'no_auth') throw error;
    const { side, path } = asked;
    throw new MigrationError({ code: 'unreadable', side: side.name, path }, { cause: error });
  }
}

/** Without admin permission, the server replaces the hash of a digest ACL with `x`. */
function isMasked({ id }: Acl): boolean {
  return id.scheme === 'digest' && id.id.endsWith(':x');
}

export function isEphemeral(stat: Stat): boolean {
  return stat.ephemeralOwner !== NO_SESSION;
}

/** Derives the next sequence number: how many children the znode has ever had. */
export function nextSequenceNumber(stat: Stat): number {
  return Math.max(0, (stat.cversion + stat.numChildren) / 2);
}
