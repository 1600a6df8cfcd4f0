import { codeOf, ignoreCodes, readInSizedBatches } from '@reeve/base';
import type { Acl, Coordination, Stat, Znode } from '@reeve/client';
import { childPath } from '@reeve/wire';

export interface WalkOptions {
  readonly root: string;
  /** Maximum depth below the root. Unlimited by default. */
  readonly depth?: number | undefined;
  /** Whether to read the data and ACL, or only the stat. */
  readonly read: 'stat' | 'everything';
  /** Children of the root to skip, with their subtrees. */
  readonly without?: ReadonlySet<string>;
}

export interface Visited {
  readonly path: string;
  /** 0 for the root. */
  readonly level: number;
  /** For each level, whether the znode or its ancestor is the last child of its parent. */
  readonly lasts: readonly ('last' | 'inner')[];
  /** Undefined without read permission. */
  readonly znode: Znode | undefined;
  readonly stat: Stat | undefined;
  readonly acl: readonly Acl[] | undefined;
  /** Whether its children were listed, not readable, or beyond the depth limit. */
  readonly below: 'listed' | 'hidden' | 'too_deep';
}

interface Read extends Pick<Visited, 'znode' | 'stat' | 'acl' | 'below'> {
  readonly names: readonly string[];
}

/**
 * Walks a tree depth first, parents before children, in name order. Not a snapshot: znodes deleted during the walk are
 * skipped. Yields nothing if the root does not exist.
 */
export async function* walk(client: Coordination, options: WalkOptions): AsyncGenerator<Visited> {
  const read = await readOne(client, options, { path: options.root, level: 0 });
  if (read !== undefined) yield* walkFrom(client, options, { path: options.root, level: 0, lasts: [], read });
}

interface Step {
  readonly path: string;
  readonly level: number;
  readonly lasts: Visited['lasts'];
  readonly read: Read;
}

async function* walkFrom(client: Coordination, options: WalkOptions, step: Step): AsyncGenerator<Visited> {
  const { path, lasts, read } = step;
  const { names, ...facts } = read;
  yield { path, level: step.level, lasts, ...facts };
  const level = step.level + 1;
  const children = readInSizedBatches(names, {
    read: async (name) => {
      const child = childPath(path, name);
      return { name, path: child, read: await readOne(client, options, { path: child, level }) };
    },
    measure: async (name) => (options.read === 'stat' ? 0 : await readDataLength(client, childPath(path, name))),
  });
  for await (const child of children) {
    if (child.read === undefined) continue;
    const last = child.name === names.at(-1) ? ('last' as const) : ('inner' as const);
    yield* walkFrom(client, options, { path: child.path, level, lasts: [...lasts, last], read: child.read });
  }
}

/** Returns 0 for a znode that is missing or not readable. */
export async function readDataLength(client: Coordination, path: string): Promise<number> {
  return (await client.exists(path).catch(ignoreCodes('no_auth')))?.dataLength ?? 0;
}

type Position = Pick<Visited, 'path' | 'level'>;

async function readOne(client: Coordination, options: WalkOptions, position: Position): Promise<Read | undefined> {
  const [content, listed] = await Promise.all([
    readContent(client, options, position.path),
    listChildren(client, options, position),
  ]);
  if (content === 'gone' || listed === 'gone') return undefined;
  return { ...content, ...listed };
}

async function readContent(client: Coordination, { read }: WalkOptions, path: string) {
  try {
    if (read === 'stat') {
      const stat = await client.exists(path);
      return stat === undefined ? 'gone' : { znode: undefined, stat, acl: undefined };
    }
    const [{ data, stat }, { acl }] = await Promise.all([client.getData(path), client.getAcl(path)]);
    return { znode: { data: data === null ? null : Buffer.from(data), stat }, stat, acl };
  } catch (error) {
    return handleReadError(error, { znode: undefined, stat: undefined, acl: undefined });
  }
}

async function listChildren(client: Coordination, { depth, without, root }: WalkOptions, { path, level }: Position) {
  if (level >= (depth ?? Number.POSITIVE_INFINITY)) return { names: [], below: 'too_deep' as const };
  try {
    const names = (await client.getChildren(path)).toSorted();
    const shown = path === root && without !== undefined ? names.filter((name) => !without.has(name)) : names;
    return { names: shown, below: 'listed' as const };
  } catch (error) {
    return handleReadError(error, { names: [], below: 'hidden' as const });
  }
}

/** Maps `no_node` to 'gone' and `no_auth` to `hidden`, and rethrows other errors. */
function handleReadError<T>(error: unknown, hidden: T): T | 'gone' {
  const code = codeOf(error);
  if (code === 'no_node') return 'gone';
  if (code === 'no_auth') return hidden;
  throw error;
}
