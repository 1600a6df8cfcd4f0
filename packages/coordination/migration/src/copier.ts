import type { ZnodeOrigin, ZnodeOrigins } from '@reeve/archive';
import { parentPath } from '@reeve/wire';
import type { CopiedZnodes } from './copied-znodes.ts';
import { type Fingerprint, fingerprint } from './fingerprint.ts';
import { MigrationError } from './migration-error.ts';
import type { Scope } from './scope.ts';
import { isEphemeral, type Side, walk, type ZnodeRecord } from './side.ts';
import type { Target } from './target.ts';

/** The shared state of a migration. */
export interface CopyContext {
  readonly source: Side;
  readonly target: Target;
  readonly scope: Scope;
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

/** Copies znodes from the source to the target, writing only what differs. */
export class Copier {
  readonly #context: CopyContext;
  /** Znodes that exist at the source but not yet in its files. They are retried in the next pass. */
  readonly #deferred = new Set<string>();
  readonly lifetimes = { container: 0, ttl: 0, unknown: 0 };
  #origins: ZnodeOrigins | undefined;
  #mismatchPasses = 0;

  constructor(context: CopyContext) {
    this.#context = context;
  }

  /** Starts a pass by reading the source's files again. */
  async begin(): Promise<void> {
    this.#deferred.clear();
    this.#origins = await this.#context.readOrigins?.();
  }

  async copy(roots: readonly string[]): Promise<void> {
    const { source, scope } = this.#context;
    await walk(source, roots, scope, (record) => this.#visit(record));
  }

  /**
   * Finishes a pass.
   *
   * @returns the number of znodes deferred to the next pass
   * @throws MigrationError `origins_differ`
   */
  async end(): Promise<number> {
    await this.#context.target.settled();
    const [path] = this.#deferred;
    this.#mismatchPasses = path === undefined ? 0 : this.#mismatchPasses + 1;
    const count = this.#deferred.size;
    if (path !== undefined && this.#mismatchPasses >= MISMATCH_PASSES_MAX) {
      throw new MigrationError({ code: 'origins_differ', path, count });
    }
    return count;
  }

  /** Whether the znode or one of its ancestors is deferred. */
  isDeferred(path: string): boolean {
    for (let at = path; at !== ''; at = at.slice(0, at.lastIndexOf('/'))) if (this.#deferred.has(at)) return true;
    return false;
  }

  async #visit(record: ZnodeRecord): Promise<'descend' | 'skip'> {
    const { path, stat } = record;
    const { copied, existingZnodes } = this.#context;
    this.#context.onProgress(1);
    if (isEphemeral(stat)) {
      copied.add(path, stat);
      return 'skip';
    }
    const origin = this.#findOrigin(record);
    if (origin === undefined) return this.#defer(path);
    const before = existingZnodes.get(path);
    if (before === undefined) await this.#create(record, origin);
    else await this.#adjust(record, before);
    existingZnodes.delete(path);
    copied.add(path, stat);
    return 'descend';
  }

  async #create(record: ZnodeRecord, origin: Pick<ZnodeOrigin, 'lifetime' | 'ttlMs'>): Promise<void> {
    if (this.#context.readOrigins === undefined) this.lifetimes.unknown += 1;
    else if (origin.lifetime === 'container' || origin.lifetime === 'ttl') this.lifetimes[origin.lifetime] += 1;
    await this.#context.target.create(record, origin);
  }

  async #adjust(record: ZnodeRecord, before: Fingerprint): Promise<void> {
    const { target, scope } = this.#context;
    const { path } = record;
    const { data, acl } = fingerprint(record);
    const missing = () => this.forget(path);
    if (data !== before.data && !scope.isServerManaged(path)) await target.setData(path, record.data, missing);
    if (acl !== before.acl) await target.setAcl(path, record.acl, missing);
  }

  /** Makes the next pass rediscover a znode through its parent. */
  forget(path: string): void {
    const { copied } = this.#context;
    copied.remove(path);
    this.#relist(path);
  }

  #defer(path: string): 'skip' {
    this.#deferred.add(path);
    this.#relist(path);
    return 'skip';
  }

  #relist(path: string): void {
    const parent = path === '/' ? undefined : this.#context.copied.get(parentPath(path));
    if (parent !== undefined) parent.pzxid = -1;
  }

  /** Returns the znode's type, or `undefined` if the source's files do not contain this znode. */
  #findOrigin({ path, stat }: ZnodeRecord): Pick<ZnodeOrigin, 'lifetime' | 'ttlMs'> | undefined {
    if (this.#origins === undefined) return PERSISTENT;
    const origin = this.#origins.get(path);
    return origin?.czxid === stat.czxid ? origin : undefined;
  }
}
