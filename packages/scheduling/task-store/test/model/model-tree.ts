import { ClientError, type ReadPart, type ReadResult, type Stat, type TransactionPart } from '@reeve/client';

interface ModelZnode {
  readonly data: Buffer | null;
  readonly stat: Stat;
}

/** The tree after one transaction. */
export type Moment = ReadonlyMap<string, ModelZnode>;

/** `/reeve/tasks/ab` and its ancestors are folders, which always exist and are never written. */
const FOLDER_DEPTH = 3;

/** An in-memory znode tree that keeps every past state, to model lagging servers. */
export class ModelTree {
  readonly moments: Moment[] = [new Map()];

  /** The index of the newest state. */
  get now(): number {
    return this.moments.length - 1;
  }

  /** Applies the operations atomically, like ZooKeeper. */
  multi(parts: readonly TransactionPart[]): readonly { stat?: Stat }[] {
    const znodes = new Map(this.moments[this.now]);
    const results = parts.map((part, at) => {
      const refusal = write(znodes, part, this.moments.length);
      if (refusal === undefined)
        return part.op === 'setData' ? { stat: (znodes.get(part.path) as ModelZnode).stat } : {};
      throw new ClientError({ code: refusal, outcome: 'failed', failedPart: at }, `${refusal} ${part.path}`);
    });
    this.moments.push(znodes);
    return results;
  }

  /** Reads as a server that has applied `moment` transactions. */
  read(parts: readonly ReadPart[], moment: number): readonly ReadResult[] {
    const znodes = this.moments[moment] as Moment;
    return parts.map(({ op, path }) => {
      const znode = znodes.get(path);
      if (znode === undefined && !isFolder(path)) return { ok: false, code: 'no_node' };
      if (op === 'getChildren') return { ok: true, children: childrenOf(znodes, path) };
      const { data = null, stat } = znode ?? {};
      return { ok: true, data, stat: { ...stat, numChildren: childrenOf(znodes, path).length } as Stat };
    });
  }
}

type ErrorCode = 'no_node' | 'node_exists' | 'bad_version' | 'not_empty';

function write(znodes: Map<string, ModelZnode>, part: TransactionPart, zxid: number): ErrorCode | undefined {
  const { op, path } = part;
  const found = znodes.get(path);
  if (op === 'create') {
    if (found !== undefined) return 'node_exists';
    const parent = path.slice(0, path.lastIndexOf('/'));
    if (!isFolder(parent) && !znodes.has(parent)) return 'no_node';
    const stat = { version: 0, czxid: zxid, ctime: 0, mtime: 0 } as Stat;
    znodes.set(path, { data: part.data == null ? null : Buffer.from(part.data), stat });
    return undefined;
  }
  if (found === undefined) return 'no_node';
  if (part.version !== undefined && part.version !== found.stat.version) return 'bad_version';
  if (op === 'delete') {
    if (childrenOf(znodes, path).length > 0) return 'not_empty';
    znodes.delete(path);
  }
  if (op === 'setData') {
    const stat = { ...found.stat, version: found.stat.version + 1 };
    znodes.set(path, { data: part.data === null ? null : Buffer.from(part.data), stat });
  }
  return undefined;
}

function isFolder(path: string): boolean {
  return path.split('/').length <= FOLDER_DEPTH + 1;
}

function childrenOf(znodes: Moment, path: string): readonly string[] {
  const start = `${path}/`;
  return [...znodes.keys()].flatMap((each) =>
    each.startsWith(start) && !each.includes('/', start.length) ? [each.slice(start.length)] : [],
  );
}
