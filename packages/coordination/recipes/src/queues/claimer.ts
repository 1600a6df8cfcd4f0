import { randomUUID } from 'node:crypto';
import { ignoreCodes } from '@reeve/base';
import { ClientError, type Coordination, readMany, type TransactionPart, type TransactionResult } from '@reeve/client';
import { deleteIfExists, retryCleanup } from '../recipe/cleanup.ts';
import { retrying } from '../recipe/retrying.ts';
import { countFitting } from '../shared/batcher.ts';
import type { TakenItem } from './queue-item.ts';
import { parsePriority, type QueueLayout } from './queue-layout.ts';
import { unwrapData } from './read-results.ts';

/** Maximum items per multiRead, so that items of the maximum size fit in one response. */
const READ_MAX = 15;
/** A read of items stops after about this many bytes. */
const READ_BYTES_MAX = 1024 * 1024;
/** Maximum size of the cache of prefetched items, in bytes. */
const CACHE_BYTES_MAX = 4 * 1024 * 1024;
/** Maximum item data per claim transaction, safely below the 1 MiB request limit. */
const CLAIM_BYTES_MAX = 800_000;
/** Larger items cannot be rewritten within the request limit, so their attempts are not counted. */
const COUNTED_BYTES_MAX = 1_040_000;

/** A prefetched item. */
interface Entry {
  readonly name: string;
  readonly data: Buffer;
  readonly version: number;
}

interface ReadRequest {
  readonly wanted: readonly string[];
  readonly ahead: readonly string[];
  /** Whether to trust the listing and the cache. `little` under contention. */
  readonly trust: 'much' | 'little';
}

interface ReadItems {
  readonly loaded: readonly string[];
  readonly gone: readonly string[];
}

/** The result of a claim: the items, or the names of those that another consumer got first. */
export type Claimed =
  | { readonly kind: 'taken'; readonly items: readonly TakenItem[] }
  | { readonly kind: 'conflict'; readonly gone: readonly string[] };

/** Reads items and claims them atomically, by creating an ephemeral marker for each. */
export class Claimer {
  readonly #client: Coordination;
  readonly #layout: QueueLayout;
  readonly #consumer: string;
  readonly #stopped: AbortSignal;
  readonly #cache = new Map<string, Entry>();
  #queueCzxid: number | undefined;

  /** @param consumer the consumer's display name */
  constructor(
    client: Coordination,
    { layout, consumer }: { readonly layout: QueueLayout; readonly consumer: string },
    stopped: AbortSignal,
  ) {
    this.#client = client;
    this.#layout = layout;
    this.#consumer = consumer;
    this.#stopped = stopped;
  }

  /**
   * Records the creation zxid of the queue. A recreated queue reuses item names, so the cache is cleared to avoid
   * overwriting new items with old data.
   */
  begin(queueCzxid: number | undefined): void {
    if (queueCzxid !== this.#queueCzxid) this.#cache.clear();
    this.#queueCzxid = queueCzxid;
  }

  /**
   * Loads the first of the `wanted` items unless they are cached, and prefetches `ahead` in the same round trip if there is
   * room. Returns the items that can be claimed, and those that are no longer available.
   */
  async read({ wanted, ahead, trust }: ReadRequest): Promise<ReadItems> {
    if (trust === 'little') this.#cache.clear();
    const cached = this.#findLoaded(wanted);
    const cachedBytes = cached.reduce((sum, name) => sum + (this.#cache.get(name) as Entry).data.length, 0);
    if (cached.length === wanted.length || cachedBytes >= CLAIM_BYTES_MAX) return { loaded: cached, gone: [] };
    const unknown = [...new Set([...wanted, ...ahead])].filter((name) => !this.#cache.has(name));
    const gone = await this.#retrying(() => this.#load(unknown, trust));
    return { loaded: this.#findLoaded(wanted.filter((name) => !gone.includes(name))), gone };
  }

  /** Claims as many of the items as fit in one transaction, in order. `read` must have loaded them. */
  async claim(names: readonly string[]): Promise<Claimed> {
    const loaded = names.map((name) => this.#cache.get(name) as Entry);
    const sizes = loaded.map(({ data }) => data.length);
    const entries = loaded.slice(0, countFitting(sizes, CLAIM_BYTES_MAX));
    const mark = Buffer.from(`${this.#consumer} ${randomUUID()}`);
    const claimed = await this.#write(entries, mark);
    for (const { name } of entries) this.#cache.delete(name);
    this.#evict();
    return claimed;
  }

  /** Returns the names up to the first that is not cached, because items are claimed in order. */
  #findLoaded(names: readonly string[]): readonly string[] {
    const end = names.findIndex((name) => !this.#cache.has(name));
    return end === -1 ? names : names.slice(0, end);
  }

  /** Caches as many of the items as fit into one read. Returns those of them that are no longer available. */
  async #load(names: readonly string[], trust: ReadRequest['trust']): Promise<readonly string[]> {
    const width = trust === 'little' ? 2 : 1;
    const paths = names.flatMap((name) => [this.#entry(name), this.#mark(name)].slice(0, width));
    const parts = paths.map((path) => ({ op: 'getData', path }) as const);
    const found = await readMany(this.#client, parts, { partsMax: width * READ_MAX, bytesMax: READ_BYTES_MAX });
    return names.slice(0, found.length / width).filter((name, at) => {
      const znode = unwrapData(found[width * at], this.#entry(name));
      if (znode === undefined || (width === 2 && unwrapData(found[2 * at + 1], this.#mark(name)) !== undefined))
        return true;
      this.#cache.set(name, { name, ...znode });
      return false;
    });
  }

  /** Evicts the oldest cached items, which other consumers have most likely claimed. */
  #evict(): void {
    let bytes = 0;
    for (const [name, { data }] of [...this.#cache].reverse()) {
      bytes += data.length;
      if (bytes > CACHE_BYTES_MAX) this.#cache.delete(name);
    }
  }

  async #write(entries: readonly Entry[], mark: Buffer): Promise<Claimed> {
    const parts = entries.flatMap((entry) => this.#parts(entry, mark));
    const doubt: { unanswered: boolean } = { unanswered: false };
    try {
      return await this.#retrying(async () => {
        try {
          return this.#taken(entries, mark, await this.#client.multi(parts));
        } catch (error) {
          if (!(error instanceof ClientError)) throw error;
          if (error.facts.outcome === 'unknown') doubt.unanswered = true;
          const { failedPart } = error.facts;
          if (failedPart === undefined || !CONFLICT_CODES.has(error.code) || isParentMissing(error)) throw error;
          if (doubt.unanswered && (await this.#checkOwnership(entries[0] as Entry, mark)))
            return await this.#recoverClaim(entries, mark);
          return { kind: 'conflict', gone: [entries[Math.floor(failedPart / OPS_PER_ITEM)]?.name ?? ''] };
        }
      });
    } catch (error) {
      // The claim may have succeeded, but no caller will hold the items, so release them.
      if (doubt.unanswered) this.#abandon(entries, mark).catch(() => undefined);
      throw error;
    }
  }

  /** Rewrites the item's data unchanged, so that its znode version counts the attempts. */
  #parts({ name, data, version }: Entry, mark: Buffer): readonly TransactionPart[] {
    const path = this.#entry(name);
    const isCounted = data.length <= COUNTED_BYTES_MAX;
    return [
      { op: 'create', path: this.#mark(name), data: mark, mode: 'ephemeral' },
      isCounted ? { op: 'setData', path, data, version } : { op: 'check', path, version },
    ];
  }

  async #taken(entries: readonly Entry[], mark: Buffer, results: readonly TransactionResult[]): Promise<Claimed> {
    const items = entries.map((entry, at) => {
      const stat = results[at * OPS_PER_ITEM + 1]?.stat;
      return stat === undefined ? undefined : this.#item(entry, mark, { version: stat.version, fence: stat.mzxid });
    });
    if (items.includes(undefined)) return this.#recoverClaim(entries, mark);
    return { kind: 'taken', items: items as TakenItem[] };
  }

  /** Reconstructs the result of a committed claim whose stats are not available. */
  async #recoverClaim(entries: readonly Entry[], mark: Buffer): Promise<Claimed> {
    const paths = entries.flatMap(({ name }) => [this.#entry(name), this.#mark(name)]);
    const reads = await Promise.all(paths.map((path) => this.#client.exists(path)));
    const items = entries.flatMap((entry, at) => {
      const [stat, marked] = [reads[at * OPS_PER_ITEM], reads[at * OPS_PER_ITEM + 1]];
      if (stat === undefined || marked === undefined) return [];
      return [this.#item(entry, mark, { version: stat.version, fence: marked.czxid })];
    });
    return { kind: 'taken', items };
  }

  #item(entry: Entry, mark: Buffer, { version, fence }: { version: number; fence: number }): TakenItem {
    const { name, data } = entry;
    const priority = parsePriority(name) ?? 0;
    const attempts = Math.max(1, version);
    return { path: this.#entry(name), taken: this.#mark(name), mark, data, priority, attempts, version, fence };
  }

  async #checkOwnership({ name }: Entry, mark: Buffer): Promise<boolean> {
    const path = this.#mark(name);
    // Sync first: the claim may have gone through another server.
    await this.#client.sync(path);
    const znode = await this.#client.getData(path).catch(ignoreCodes('no_node'));
    return znode?.data?.equals(mark) === true;
  }

  async #abandon(entries: readonly Entry[], mark: Buffer): Promise<void> {
    await retryCleanup(this.#client, this.#layout.path, async () => {
      for (const entry of entries) {
        if (!(await this.#checkOwnership(entry, mark))) continue;
        await deleteIfExists(this.#client, this.#mark(entry.name));
      }
    });
  }

  #entry(name: string): string {
    return `${this.#layout.entries}/${name}`;
  }

  #mark(name: string): string {
    return `${this.#layout.taken}/${name}`;
  }

  #retrying<T>(step: () => Promise<T>): Promise<T> {
    return retrying({ client: this.#client, path: this.#layout.path, stopped: this.#stopped }, step);
  }
}

const OPS_PER_ITEM = 2;

/** Whether creating a marker failed because its parent was deleted. */
function isParentMissing({ code, facts }: ClientError): boolean {
  return code === 'no_node' && (facts.failedPart ?? 0) % OPS_PER_ITEM === 0;
}

/** Error codes that mean another consumer claimed or completed the item. */
const CONFLICT_CODES: ReadonlySet<string> = new Set(['node_exists', 'no_node', 'bad_version']);
