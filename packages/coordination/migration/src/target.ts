import type { ZnodeOrigin } from '@reeve/archive';
import { codeOf } from '@reeve/base';
import type { Acl, Coordination, CreateMode, TransactionPart } from '@reeve/client';
import { MigrationError } from './migration-error.ts';
import type { ZnodeRecord } from './side.ts';

/** Limits on the operations and bytes per transaction, and on the requests in flight. */
const BATCH_PARTS_MAX = 100;
const BATCH_BYTES_MAX = 256 * 1024;
const REQUESTS_MAX = 32;
/** Larger znodes are created outside a multi, whose overhead could push them over the request size limit. */
const BATCHED_DATA_BYTES_MAX = 64 * 1024;
/** The temporary child that advances a sequence counter. */
const COUNTER_CHILD = 'reeve-migration';
const PAIRS_PER_BATCH = 500;

export interface WriteCounts {
  created: number;
  dataSet: number;
  aclSet: number;
  deleted: number;
  counterPairs: number;
}

/** Receives the writes of a migration. A dry run only counts them. */
export interface Target {
  readonly counts: Readonly<WriteCounts>;
  create(record: ZnodeRecord, origin: Pick<ZnodeOrigin, 'lifetime' | 'ttlMs'>): Promise<void>;
  /** @param missing called if the znode no longer exists at the target */
  setData(path: string, data: Buffer | null, missing: () => void): Promise<void>;
  setAcl(path: string, acl: readonly Acl[], missing: () => void): Promise<void>;
  delete(path: string): Promise<void>;
  /** Advances a znode's sequence counter by creating and deleting a child `pairs` times. */
  advance(path: string, pairs: number): Promise<void>;
  /** Waits for all pending writes. @throws MigrationError */
  settled(): Promise<void>;
}

/** Writes to a server in order, with batching and pipelining. */
export class LiveTarget implements Target {
  readonly counts: WriteCounts = { created: 0, dataSet: 0, aclSet: 0, deleted: 0, counterPairs: 0 };
  readonly #client: Coordination;
  readonly #running = new Set<Promise<void>>();
  #batch: TransactionPart[] = [];
  #batchBytes = 0;
  #failure: MigrationError | undefined;

  constructor(client: Coordination) {
    this.#client = client;
  }

  async create({ path, data, acl }: ZnodeRecord, origin: Pick<ZnodeOrigin, 'lifetime' | 'ttlMs'>): Promise<void> {
    const bytes = data?.length ?? 0;
    const options = { acl, ...toCreateMode(origin) };
    if (bytes > BATCHED_DATA_BYTES_MAX) {
      this.#flush();
      await this.#send('create', path, () => this.#client.create(path, data, options));
    } else {
      this.#batch.push({ op: 'create', path, data, ...options });
      this.#batchBytes += bytes + path.length;
      if (this.#batch.length >= BATCH_PARTS_MAX || this.#batchBytes >= BATCH_BYTES_MAX) this.#flush();
      await this.#awaitCapacity();
    }
    this.counts.created += 1;
  }

  async setData(path: string, data: Buffer | null, missing: () => void): Promise<void> {
    this.#flush();
    await this.#send('setData', path, () => orMissing(this.#client.setData(path, data), missing));
    this.counts.dataSet += 1;
  }

  async setAcl(path: string, acl: readonly Acl[], missing: () => void): Promise<void> {
    this.#flush();
    await this.#send('setACL', path, () => orMissing(this.#client.setAcl(path, acl), missing));
    this.counts.aclSet += 1;
  }

  async delete(path: string): Promise<void> {
    this.#flush();
    // A container or TTL znode may already have expired at the target too.
    await this.#send('delete', path, () => orMissing(this.#client.delete(path), () => undefined));
    this.counts.deleted += 1;
  }

  async advance(path: string, pairs: number): Promise<void> {
    this.#flush();
    const child = path === '/' ? `/${COUNTER_CHILD}` : `${path}/${COUNTER_CHILD}`;
    for (let left = pairs; left > 0; left -= PAIRS_PER_BATCH) {
      const parts = createDeletePairs(child, Math.min(left, PAIRS_PER_BATCH));
      await this.#send('sequence counter', path, () => this.#client.multi(parts));
    }
    this.counts.counterPairs += pairs;
  }

  async settled(): Promise<void> {
    this.#flush();
    await Promise.all(this.#running);
    if (this.#failure !== undefined) throw this.#failure;
  }

  #flush(): void {
    const parts = this.#batch;
    if (parts.length === 0) return;
    this.#batch = [];
    this.#batchBytes = 0;
    this.#start('create', parts[0]?.path ?? '/', () => this.#client.multi(parts));
  }

  async #send(op: string, path: string, write: () => Promise<unknown>): Promise<void> {
    this.#start(op, path, write);
    await this.#awaitCapacity();
  }

  /** The server processes a session's requests in order, so writes can be pipelined. */
  #start(op: string, path: string, write: () => Promise<unknown>): void {
    if (this.#failure !== undefined) return;
    const running = this.#perform(op, path, write).finally(() => this.#running.delete(running));
    this.#running.add(running);
  }

  async #perform(op: string, path: string, write: () => Promise<unknown>): Promise<void> {
    try {
      await write();
    } catch (error) {
      this.#failure ??= MigrationError.ofWrite(error, { op, path: failedPath(error) ?? path });
    }
  }

  async #awaitCapacity(): Promise<void> {
    while (this.#running.size >= REQUESTS_MAX) await Promise.race(this.#running);
    if (this.#failure !== undefined) throw this.#failure;
  }
}

/** Counts the writes without performing them. */
export class DryRunTarget implements Target {
  readonly counts: WriteCounts = { created: 0, dataSet: 0, aclSet: 0, deleted: 0, counterPairs: 0 };

  async create(): Promise<void> {
    this.counts.created += 1;
  }

  async setData(): Promise<void> {
    this.counts.dataSet += 1;
  }

  async setAcl(): Promise<void> {
    this.counts.aclSet += 1;
  }

  async delete(): Promise<void> {
    this.counts.deleted += 1;
  }

  async advance(_path: string, pairs: number): Promise<void> {
    this.counts.counterPairs += pairs;
  }

  async settled(): Promise<void> {}
}

function toCreateMode({ lifetime, ttlMs }: Pick<ZnodeOrigin, 'lifetime' | 'ttlMs'>): {
  mode: CreateMode;
  ttlMs?: number;
} {
  if (lifetime === 'container') return { mode: 'container' };
  return lifetime === 'ttl' ? { mode: 'persistent_with_ttl', ttlMs } : { mode: 'persistent' };
}

function createDeletePairs(path: string, count: number): TransactionPart[] {
  return Array.from({ length: count }, (): TransactionPart[] => [
    { op: 'create', path, data: null },
    { op: 'delete', path },
  ]).flat();
}

async function orMissing(write: Promise<unknown>, missing: () => void): Promise<void> {
  try {
    await write;
  } catch (error) {
    if (codeOf(error) !== 'no_node') throw error;
    missing();
  }
}

function failedPath(error: unknown): string | undefined {
  const facts = error instanceof Error && 'facts' in error ? (error.facts as { readonly path?: string }) : undefined;
  return facts?.path === undefined || facts.path === '' ? undefined : facts.path;
}
