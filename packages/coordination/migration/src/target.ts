import type { ZnodeOrigin } from '@reeve/archive';
import { ignoreCodes } from '@reeve/base';
import {
  type Acl,
  ClientError,
  type Coordination,
  type CreateMode,
  type Stat,
  type TransactionPart,
} from '@reeve/client';
import { childPath } from '@reeve/wire';
import { MigrationError } from './migration-error.ts';
import type { ZnodeRecord } from './side.ts';

/** The limit of a transaction, below that of a request. The data of its znodes may have grown since their creation. */
const BATCH_BYTES_MAX = 900 * 1024;
/** An estimate of the bytes of an operation or an ACL entry, besides its strings and data. */
const OVERHEAD_BYTES = 32;
/** Limits on the requests in flight. */
const REQUESTS_MAX = 256;
const REQUEST_BYTES_MAX = 8 * 1024 * 1024;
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

interface Write {
  readonly op: string;
  readonly path: string;
  readonly bytes?: number;
}

export type ZnodeType = Pick<ZnodeOrigin, 'lifetime' | 'ttlMs'>;

/**
 * Writes to a server in order, with pipelining. Znodes share a transaction if and only if they did at the source. A dry run
 * only counts the writes.
 */
export class Target {
  readonly counts: WriteCounts = { created: 0, dataSet: 0, aclSet: 0, deleted: 0, counterPairs: 0 };
  readonly #client: Coordination;
  readonly #isDryRun: boolean;
  readonly #running = new Set<Promise<void>>();
  #runningBytes = 0;
  #batch: TransactionPart[] = [];
  #batchBytes = 0;
  #batchZxid: number | undefined;
  #failure: MigrationError | undefined;

  constructor(client: Coordination, mode: 'copy' | 'rehearse') {
    this.#client = client;
    this.#isDryRun = mode === 'rehearse';
  }

  async create({ path, data, acl, stat }: ZnodeRecord, origin: ZnodeType): Promise<void> {
    const aclBytes = acl.reduce((sum, { id }) => sum + Buffer.byteLength(id.id) + OVERHEAD_BYTES, 0);
    const bytes = (data?.length ?? 0) + Buffer.byteLength(path) + aclBytes + OVERHEAD_BYTES;
    const options = { acl, ...toCreateMode(origin) };
    if (stat.czxid !== this.#batchZxid || this.#batchBytes + bytes > BATCH_BYTES_MAX) this.#flush();
    // The overhead of a multi could push a large znode over the request size limit.
    if (bytes > BATCH_BYTES_MAX)
      this.#start({ op: 'create', path, bytes }, () => this.#client.create(path, data, options));
    else {
      this.#batch.push({ op: 'create', path, data, ...options });
      this.#batchBytes += bytes;
      this.#batchZxid = stat.czxid;
    }
    await this.#awaitCapacity();
    this.counts.created += 1;
  }

  /** @param missing called if the znode no longer exists at the target */
  async setData(path: string, data: Buffer | null, missing: () => void): Promise<void> {
    await this.#send({ op: 'setData', path, bytes: data?.length ?? 0 }, () =>
      orMissing(this.#client.setData(path, data), missing),
    );
    this.counts.dataSet += 1;
  }

  async setAcl(path: string, acl: readonly Acl[], missing: () => void): Promise<void> {
    await this.#send({ op: 'setACL', path }, () => orMissing(this.#client.setAcl(path, acl), missing));
    this.counts.aclSet += 1;
  }

  async delete(path: string): Promise<void> {
    // A container or TTL znode may already have expired at the target too.
    await this.#send({ op: 'delete', path }, () => this.#client.delete(path).catch(ignoreCodes('no_node')));
    this.counts.deleted += 1;
  }

  /** Advances a znode's sequence counter by creating and deleting a child `pairs` times. */
  async advance(path: string, pairs: number): Promise<void> {
    const child = childPath(path, COUNTER_CHILD);
    for (let left = pairs; left > 0; left -= PAIRS_PER_BATCH) {
      const parts = createDeletePairs(child, Math.min(left, PAIRS_PER_BATCH));
      await this.#send({ op: 'sequence counter', path, bytes: parts.length * (child.length + OVERHEAD_BYTES) }, () =>
        this.#client.multi(parts),
      );
    }
    this.counts.counterPairs += pairs;
  }

  /** Waits for all pending writes. @throws MigrationError */
  async settled(): Promise<void> {
    this.#flush();
    await Promise.all(this.#running);
    if (this.#failure !== undefined) throw this.#failure;
  }

  #flush(): void {
    const parts = this.#batch;
    if (parts.length === 0) return;
    this.#start({ op: 'create', path: parts[0]?.path ?? '/', bytes: this.#batchBytes }, () =>
      this.#client.multi(parts),
    );
    this.#batch = [];
    this.#batchBytes = 0;
  }

  async #send(about: Write, write: () => Promise<unknown>): Promise<void> {
    this.#flush();
    this.#start(about, write);
    await this.#awaitCapacity();
  }

  /** The server processes a session's requests in order, so writes can be pipelined. */
  #start({ op, path, bytes = 0 }: Write, write: () => Promise<unknown>): void {
    if (this.#isDryRun || this.#failure !== undefined) return;
    const running = this.#perform(op, path, write).finally(() => {
      this.#running.delete(running);
      this.#runningBytes -= bytes;
    });
    this.#running.add(running);
    this.#runningBytes += bytes;
  }

  async #perform(op: string, path: string, write: () => Promise<unknown>): Promise<void> {
    try {
      await write();
    } catch (error) {
      const failedPath = error instanceof ClientError ? error.facts.path : undefined;
      this.#failure ??= MigrationError.ofWrite(error, { op, path: failedPath || path });
    }
  }

  async #awaitCapacity(): Promise<void> {
    // Replies come in order, so the oldest request is the next to finish.
    while (this.#running.size >= REQUESTS_MAX || this.#runningBytes >= REQUEST_BYTES_MAX)
      await this.#running.values().next().value;
    if (this.#failure !== undefined) throw this.#failure;
  }
}

function toCreateMode({ lifetime, ttlMs }: ZnodeType): { mode: CreateMode; ttlMs?: number } {
  if (lifetime === 'container') return { mode: 'container' };
  return lifetime === 'ttl' ? { mode: 'persistent_with_ttl', ttlMs } : { mode: 'persistent' };
}

function createDeletePairs(path: string, count: number): TransactionPart[] {
  return Array.from({ length: count }, (): TransactionPart[] => [
    { op: 'create', path, data: null },
    { op: 'delete', path },
  ]).flat();
}

async function orMissing(write: Promise<Stat>, missing: () => void): Promise<void> {
  if ((await write.catch(ignoreCodes('no_node'))) === undefined) missing();
}
