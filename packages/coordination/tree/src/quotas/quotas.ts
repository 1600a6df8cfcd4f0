import { baseName, childPath, parentPath, Span } from '@reeve/wire';
import type { Znode } from '../znode.ts';
import {
  findExcess,
  parseLimits,
  type QuotaExcess,
  type QuotaLimits,
  type QuotaUsage,
  statsText,
} from './quota-limits.ts';

/** The subtree that holds the limits and statistics of each quota. */
const QUOTAS = '/zookeeper/quota';
const BELOW_QUOTAS = `${QUOTAS}/`;
const LIMITS = 'zookeeper_limits';
const STATS = 'zookeeper_stats';

/** The part of the tree that quotas use. */
export interface QuotaTree {
  get(path: string): Znode | undefined;
  replaceData(znode: Znode, data: Span | null): void;
}

interface Quota {
  readonly root: string;
  limits: QuotaLimits;
  readonly usage: QuotaUsage;
}

/**
 * The quotas of a tree. Limits are set in `/zookeeper/quota/<path>/zookeeper_limits`, and usage is shown in the sibling
 * `zookeeper_stats`. Each quota counts its whole subtree. Usage depends only on the current znodes, so it is the same
 * after any replay or snapshot. `apply` reports every change.
 */
export class Quotas {
  readonly #tree: QuotaTree;
  readonly #byRoot = new Map<string, Quota>();

  constructor(tree: QuotaTree) {
    this.#tree = tree;
  }

  /** Number of quotas. With none, callers need not compute data sizes. */
  get size(): number {
    return this.#byRoot.size;
  }

  /** Accounts for a created znode. */
  created(path: string, data: Span | null): void {
    if (this.#byRoot.size > 0) this.#count(path, 1, dataLength(data));
    if (path.startsWith(BELOW_QUOTAS)) this.#set(path);
  }

  /** Accounts for a deleted znode that had `bytes` of data. */
  deleted(path: string, bytes: number): void {
    if (path.startsWith(BELOW_QUOTAS) && baseName(path) === LIMITS) this.#remove(path);
    if (this.#byRoot.size > 0) this.#count(path, -1, -bytes);
  }

  /** Accounts for new data in a znode that had `bytes` of data. */
  changed(path: string, bytes: number, data: Span | null): void {
    if (this.#byRoot.size === 0) return;
    this.#count(path, 0, dataLength(data) - bytes);
    if (path.startsWith(BELOW_QUOTAS)) this.#set(path);
  }

  /** Finds the quotas of a loaded tree and recounts their usage. */
  reload(): void {
    this.#byRoot.clear();
    for (const path of this.#walk(QUOTAS)) if (baseName(path) === LIMITS) this.#set(path);
  }

  /**
   * Returns the limit that a write would exceed, preferring a hard one. As in ZooKeeper, it uses applied usage only, so
   * the operations of a multi do not add up.
   */
  excess(path: string, growth: QuotaUsage): QuotaExcess | undefined {
    let found: QuotaExcess | undefined;
    for (let at = path; at.length > 1; at = parentPath(at)) {
      const quota = this.#byRoot.get(at);
      const excess = quota === undefined ? undefined : findExcess(quota, growth);
      if (excess?.limit === 'hard') return excess;
      found ??= excess;
    }
    return found;
  }

  /** Returns the current data length of a znode. */
  bytesAt(path: string): number {
    return this.#tree.get(path)?.dataLength ?? 0;
  }

  /** Handles a write to a limits or stats znode. */
  #set(path: string): void {
    const name = baseName(path);
    const root = name === LIMITS || name === STATS ? quotaRoot(path) : undefined;
    if (root === undefined) return;
    let quota = this.#byRoot.get(root);
    if (name === LIMITS) {
      const limits = parseLimits(this.#tree.get(path)?.data ?? null);
      if (quota === undefined) {
        quota = { root, limits, usage: this.#measure(root) };
        this.#byRoot.set(root, quota);
      }
      quota.limits = limits;
    }
    if (quota !== undefined) this.#writeStats(quota);
  }

  /**
   * Resets the stats of a removed quota. Keeping the last count would make the result depend on when a snapshot was
   * taken.
   */
  #remove(path: string): void {
    const root = quotaRoot(path);
    if (root === undefined) return;
    this.#byRoot.delete(root);
    this.#writeStats({ root, usage: { znodes: 0, bytes: 0 } });
  }

  #count(path: string, znodes: number, bytes: number): void {
    for (let at = path; at.length > 1; at = parentPath(at)) {
      const quota = this.#byRoot.get(at);
      if (quota === undefined) continue;
      quota.usage.znodes += znodes;
      quota.usage.bytes += bytes;
      this.#writeStats(quota);
    }
  }

  /** Updates the stats znode. As in ZooKeeper, its version and times do not change and no watch fires. */
  #writeStats({ root, usage }: Pick<Quota, 'root' | 'usage'>): void {
    const stats = this.#tree.get(`${QUOTAS}${root}/${STATS}`);
    if (stats !== undefined) this.#tree.replaceData(stats, Span.of(Buffer.from(statsText(usage))));
  }

  #measure(root: string): QuotaUsage {
    return this.#tree.get(root)?.usage ?? { znodes: 0, bytes: 0 };
  }

  /** Yields a path and all its descendants. */
  *#walk(root: string): Generator<string> {
    const waiting = [root];
    for (let path = waiting.pop(); path !== undefined; path = waiting.pop()) {
      yield path;
      for (const name of this.#tree.get(path)?.childNames() ?? []) waiting.push(childPath(path, name));
    }
  }
}

/**
 * Returns the path that a limits or stats znode refers to. The root cannot have a quota (as in ZooKeeper), and
 * neither can `/zookeeper`, where the stats would count themselves.
 */
function quotaRoot(path: string): string | undefined {
  const root = parentPath(path).slice(QUOTAS.length);
  return root === '' || root === '/zookeeper' || root.startsWith('/zookeeper/') ? undefined : root;
}

function dataLength(data: Span | null): number {
  return data === null ? 0 : data.length;
}
