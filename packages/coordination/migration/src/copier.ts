import type { ZnodeOrigins } from '@reeve/archive';
import type { Stat } from '@reeve/client';
import { baseName, parentPath } from '@reeve/wire';
import { type CopiedZnodes, depth, hasAncestorIn } from './copied-znodes.ts';
import { type Fingerprint, fingerprintRecord, type RecordFormat } from './fingerprint.ts';
import { MigrationError } from './migration-error.ts';
import type { Scope } from './scope.ts';
import { isEphemeral, READS_MAX, readZnode, type Side, walkStats, type ZnodeRecord } from './side.ts';
import type { Target, ZnodeType } from './target.ts';

/** The shared state of a migration. */
export interface CopyContext {
  readonly source: Side;
  readonly target: Target;
  readonly scope: Scope;
  readonly format: RecordFormat;
  /** Returns a zxid up to which all later reads show the source's writes. */
  readonly readSourceZxid: () => Promise<number>;
  readonly copied: CopiedZnodes;
  /** The znodes already in the target. An entry is removed once its znode is found at the source. */
  readonly existingZnodes: Map<string, Fingerprint>;
  /** Reads the znode types from the source's files. Without it, every znode is copied as persistent. */
  readonly readOrigins: (() => Promise<ZnodeOrigins>) | undefined;
  /** Called with the number of znodes just read. */
  readonly onProgress: (count: number) => void;
}

const PERSISTENT = { lifetime: 'persistent', ttlMs: 0 } as const;
/** After this many passes with znodes missing from the source's files, the files are assumed to be another server's. */
const MISMATCH_PASSES_MAX = 3;
/** The most data that concurrent reads return, unless one znode has more. */
const READ_BYTES_MAX = 4 * 1024 * 1024;

/** A znode to copy, with its stat from before its children were listed. */
interface Found {
  readonly path: string;
  readonly stat: Stat;
  readonly origin: ZnodeType;
}

/**
 * Copies znodes from the source to the target, writing only what differs. It creates them in the source's order, on which
 * applications depend: the tasks of a serial key run in the order of their czxids, for example.
 */
export class Copier {
  readonly #context: CopyContext;
  /** Znodes that exist at the source but not yet in its files. They are retried in the next pass. */
  readonly #deferred = new Set<string>();
  /** The deferred znodes, and those that were created during the pass. */
  readonly #postponed: string[] = [];
  readonly lifetimes = { container: 0, ttl: 0, unknown: 0 };
  #origins: ZnodeOrigins | undefined;
  #mismatchPasses = 0;
  /** The source's zxid at the start of the pass. A walk that finds a later znode may have missed an earlier one. */
  #zxidMax = 0;

  constructor(context: CopyContext) {
    this.#context = context;
  }

  /** Starts a pass by reading the source's files again. */
  async begin(): Promise<void> {
    this.#deferred.clear();
    this.#zxidMax = await this.#context.readSourceZxid();
    this.#origins = await this.#context.readOrigins?.();
  }

  async copy(roots: readonly string[]): Promise<void> {
    const { source, copied } = this.#context;
    const tops = new Set(roots);
    for (const some of toReadBatches(await this.#find(roots))) {
      const records = await Promise.all(some.map(({ path }) => readZnode(source, path)));
      for (const [at, found] of some.entries()) {
        const record = records[at];
        const hasParent = tops.has(found.path) || copied.get(parentPath(found.path)) !== undefined;
        if (hasParent && record?.stat.czxid === found.stat.czxid) await this.#copy(record, found);
        else this.#relist(found.path);
      }
    }
  }

  /**
   * Finishes a pass.
   *
   * @returns the number of znodes left for the next pass
   * @throws MigrationError `origins_differ`
   */
  async end(): Promise<number> {
    await this.#context.target.settled();
    const postponed = this.#postponed.splice(0);
    for (const one of postponed) this.#relist(one);
    const [path] = this.#deferred;
    this.#mismatchPasses = path === undefined ? 0 : this.#mismatchPasses + 1;
    const count = this.#deferred.size;
    if (path !== undefined && this.#mismatchPasses >= MISMATCH_PASSES_MAX) {
      throw new MigrationError({ code: 'origins_differ', path, count });
    }
    return postponed.length;
  }

  /** Whether the znode or one of its ancestors is deferred. */
  isDeferred(path: string): boolean {
    return hasAncestorIn(path, this.#deferred);
  }

  /** Returns the znodes that this pass copies, in the order of their creation. */
  async #find(roots: readonly string[]): Promise<readonly Found[]> {
    const { source, scope, copied, onProgress } = this.#context;
    const found: Found[] = [];
    await walkStats(source, { roots, scope }, (path, stat) => {
      onProgress(1);
      if (isEphemeral(stat)) {
        copied.add(path, stat);
        return 'skip';
      }
      const origin = stat.czxid > this.#zxidMax ? undefined : this.#findOrigin(path, stat);
      if (origin !== undefined) found.push({ path, stat, origin });
      else this.#postponed.push(path);
      if (origin === undefined && stat.czxid <= this.#zxidMax) this.#deferred.add(path);
      return origin === undefined ? 'skip' : 'descend';
    });
    return found.sort(compareCreation);
  }

  async #copy(record: ZnodeRecord, { path, stat, origin }: Found): Promise<void> {
    const { copied, existingZnodes } = this.#context;
    const before = existingZnodes.get(path);
    if (before === undefined) await this.#create(record, origin);
    else await this.#adjust(record, before);
    existingZnodes.delete(path);
    const { pzxid, cversion, numChildren } = stat;
    copied.add(path, { ...record.stat, pzxid, cversion, numChildren });
  }

  async #create(record: ZnodeRecord, origin: ZnodeType): Promise<void> {
    if (this.#context.readOrigins === undefined) this.lifetimes.unknown += 1;
    else if (origin.lifetime === 'container' || origin.lifetime === 'ttl') this.lifetimes[origin.lifetime] += 1;
    const { target, format } = this.#context;
    await target.create({ ...record, data: format.toCopy(record.path, record) }, origin);
  }

  async #adjust(record: ZnodeRecord, before: Fingerprint): Promise<void> {
    const { target, scope, format } = this.#context;
    const { path } = record;
    const { data, acl } = fingerprintRecord(record, format);
    const missing = () => this.forget(path);
    if (data !== before.data && !scope.isServerManaged(path))
      await target.setData(path, format.toCopy(path, record), missing);
    if (acl !== before.acl) await target.setAcl(path, record.acl, missing);
  }

  /** Makes the next pass rediscover a znode through its parent. */
  forget(path: string): void {
    const { copied } = this.#context;
    copied.remove(path);
    this.#relist(path);
  }

  #relist(path: string): void {
    const parent = path === '/' ? undefined : this.#context.copied.get(parentPath(path));
    if (parent !== undefined) parent.pzxid = -1;
  }

  /** Returns the znode's type, or `undefined` if the source's files do not contain this znode. */
  #findOrigin(path: string, stat: Stat): ZnodeType | undefined {
    if (this.#origins === undefined) return PERSISTENT;
    const origin = this.#origins.get(path);
    return origin?.czxid === stat.czxid ? origin : undefined;
  }
}

/** Within one transaction, parents come first, and ids and sequence numbers in their order. */
function compareCreation(a: Found, b: Found): number {
  return a.stat.czxid - b.stat.czxid || depth(a.path) - depth(b.path) || (baseName(a.path) < baseName(b.path) ? -1 : 1);
}

/** Splits znodes into the batches that are read concurrently. */
export function* toReadBatches<T extends { readonly stat: Pick<Stat, 'dataLength'> }>(
  znodes: readonly T[],
): Generator<readonly T[]> {
  let [batch, bytes]: [T[], number] = [[], 0];
  for (const znode of znodes) {
    if (batch.length === READS_MAX || (batch.length > 0 && bytes + znode.stat.dataLength > READ_BYTES_MAX)) {
      yield batch;
      [batch, bytes] = [[], 0];
    }
    batch.push(znode);
    bytes += znode.stat.dataLength;
  }
  if (batch.length > 0) yield batch;
}
