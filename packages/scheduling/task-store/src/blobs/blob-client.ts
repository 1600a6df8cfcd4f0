import { isNestedDeeper, isTooDeepToWrite, messageOf, NESTING_MAX } from '@reeve/base';
import {
  BLOB_STORE_ADVICE,
  type BlobReference,
  estimateJsonSize,
  INLINE_BYTES_MIN,
  JSON_EXPANSION_MAX,
  type TaskId,
  toValueJson,
  VALUE_BYTES_MAX,
} from '@reeve/tasks';
import { BATCH_BYTES_MAX, BATCH_VALUES_MAX } from './blob-batch.ts';
import { BlobEndpoint, type BlobEndpointOptions } from './blob-endpoint.ts';
import { BlobPolicy } from './blob-policy.ts';
import { BLOB_STATUS, BlobError } from './blob-protocol.ts';
import type { BlobWaits } from './blob-waits.ts';
import { ByteBudget } from './byte-budget.ts';
import { hashInSlices, yieldIfLarge } from './slices.ts';
import { UploadBatcher, uploadAlone } from './upload-batcher.ts';

const TRANSFERS = { bytesMax: VALUE_BYTES_MAX, transfersMax: 16 };
/** A value up to this estimated size can share a request. Its JSON always fits into a batch. */
const SMALL_BYTES_MAX = 128 * 1024;
/** The small values that are serialized and not yet stored: enough for four full batches. */
const SMALL_VALUES = { bytesMax: 4 * BATCH_BYTES_MAX, transfersMax: 4 * BATCH_VALUES_MAX };
const CACHE_BYTES_MAX = 64 * 1024 * 1024;
const PREVIEW_BYTES = 120;

export interface TransferOptions {
  readonly signal?: AbortSignal | undefined;
  /** Keeps the value in memory, because a replay will read it again. */
  readonly isCached?: boolean;
  /** The task that cannot continue without the value. Default for an upload: its `taskId`. */
  readonly waiter?: TaskId | undefined;
}

export interface BlobClientOptions extends BlobEndpointOptions {
  /** Set in a worker, which publishes them. */
  readonly waits?: BlobWaits | undefined;
}

export interface StoreOptions extends TransferOptions {
  /** The task whose record will hold the reference. */
  readonly taskId: TaskId;
  readonly what: 'payload' | 'result' | 'state' | 'step result' | 'signal payload';
  /** The largest value that fits into the record. */
  readonly inlineMax: number;
  /** A blob of this task, which saves the upload if it has the same content. */
  readonly existing?: BlobReference | undefined;
}

/** Whether repeating a failed call of `BlobClient` cannot help. */
export function isFinalBlobError(error: unknown): error is BlobError {
  return error instanceof BlobError && error.code !== 'blob_store_unavailable';
}

/** Such a value is finished work, which a refusal would discard or have repeated. So its task waits for a store. */
function belongsToRunningTask({ what, waiter }: StoreOptions): boolean {
  return waiter !== undefined || (what !== 'payload' && what !== 'signal payload');
}

/** Serializes a value for the store. @throws BlobError `value_refused` */
export function encodeBlob(value: unknown, what: StoreOptions['what']): Buffer {
  const refuse = (problem: string) => new BlobError({ code: 'value_refused' }, `The ${what} is ${problem}`);
  const tooDeep = `nested more than ${NESTING_MAX} levels deep`;
  let json: string;
  try {
    json = toValueJson(value) ?? 'null';
  } catch (error) {
    throw refuse(isTooDeepToWrite(error) ? tooDeep : `not JSON-serializable: ${messageOf(error)}`);
  }
  const data = Buffer.from(json);
  if (data.length > VALUE_BYTES_MAX)
    throw refuse(
      `${data.length} bytes as JSON; the limit is ${VALUE_BYTES_MAX}. Store it elsewhere and pass its address.`,
    );
  if (isNestedDeeper(json, NESTING_MAX)) throw refuse(tooDeep);
  return data;
}

/** Turns large values into references and back, for one namespace. Each call is one try, and may be repeated. */
export class BlobClient {
  readonly #endpoint: BlobEndpoint;
  readonly #policy: BlobPolicy;
  readonly #budget: ByteBudget;
  readonly #smallBudget = new ByteBudget(SMALL_VALUES);
  readonly #batcher: UploadBatcher;
  readonly #waits: BlobWaits | undefined;
  /** By blob id, least recently used first. */
  readonly #cache = new Map<string, Buffer>();
  #cachedBytes = 0;

  /** @param transfers bounds the transfers in progress */
  constructor(options: BlobClientOptions, transfers = TRANSFERS) {
    this.#waits = options.waits;
    this.#budget = new ByteBudget(transfers);
    this.#endpoint = new BlobEndpoint(options);
    this.#batcher = new UploadBatcher(this.#endpoint, this.#budget);
    this.#policy = new BlobPolicy(options);
  }

  /** Whether a value is known to stay in its record. Otherwise, call `store`. It serializes only values near the limit. */
  isInline(value: unknown, inlineMax: number): boolean {
    try {
      const size = estimateJsonSize(value, inlineMax);
      if (size * JSON_EXPANSION_MAX <= INLINE_BYTES_MIN) return true;
      const limit = Math.min(inlineMax, this.#policy.peek()?.inlineMax ?? INLINE_BYTES_MIN);
      if (size * JSON_EXPANSION_MAX <= limit) return true;
      return size <= limit && Buffer.byteLength(toValueJson(value) ?? '') <= limit;
    } catch {
      // The encoder of the record reports an invalid value.
      return true;
    }
  }

  /**
   * Resolves once the value is durable, or to undefined if it stays inline. A value that fits into its record does so
   * when the store fails.
   *
   * @throws BlobError
   */
  store(value: unknown, options: StoreOptions): Promise<BlobReference | undefined> {
    const { taskId, what, waiter = taskId, signal } = options;
    return this.#observe(`${what} of ${taskId}`, { waiter, signal }, () => this.#upload(value, options));
  }

  async #upload(value: unknown, options: StoreOptions): Promise<BlobReference | undefined> {
    const { taskId, what, inlineMax, existing, signal } = options;
    const known = this.#policy.peek();
    const settings = known?.hasStore === true ? known : await this.#policy.read();
    const size = estimateJsonSize(value);
    const isSmall = size <= SMALL_BYTES_MAX;
    return (isSmall ? this.#smallBudget : this.#budget).run(size, async () => {
      await yieldIfLarge(size);
      signal?.throwIfAborted();
      const data = encodeBlob(value, what);
      const bytes = data.length;
      if (bytes <= Math.min(inlineMax, settings.inlineMax)) return undefined;
      const sha256 = await hashInSlices('sha256', data);
      if (existing?.sha256 === sha256) return existing;
      const excess = `The ${what} is ${bytes} bytes as JSON; the limit is ${inlineMax}`;
      try {
        if (!settings.hasStore) throw new BlobError({ code: 'blob_store_absent' }, `${excess}. ${BLOB_STORE_ADVICE}`);
        const blob = { taskId, sha256, data };
        const id = await (isSmall ? this.#batcher.upload(blob, signal) : uploadAlone(this.#endpoint, blob, signal));
        if (options.isCached === true) this.#keep(id, data);
        return { id, bytes, sha256, preview: data.toString('utf8', 0, PREVIEW_BYTES).replace(/\uFFFD$/, '') };
      } catch (error) {
        if (bytes <= inlineMax) return undefined;
        if (!(error instanceof BlobError && error.facts.isUnreplicated) || belongsToRunningTask(options)) throw error;
        throw new BlobError({ code: 'value_refused' }, `${excess}. ${error.message}`);
      }
    });
  }

  /** @throws BlobError */
  async load(blob: BlobReference, { signal, isCached, waiter }: TransferOptions = {}): Promise<unknown> {
    const read = async () => this.#cache.get(blob.id) ?? (await this.download(blob, signal));
    const data = await this.#observe(blob.id, { waiter, signal }, read);
    if (isCached === true) this.#keep(blob.id, data);
    const json = data.toString();
    await yieldIfLarge(data.length);
    let value: unknown;
    try {
      value = JSON.parse(json);
    } catch {
      throw new BlobError({ code: 'blob_missing' }, `Blob ${blob.id} is not JSON.`);
    }
    await yieldIfLarge(data.length);
    return value;
  }

  /** Returns the JSON after checking its hash. @throws BlobError */
  download(blob: BlobReference, signal?: AbortSignal): Promise<Buffer> {
    return this.#budget.run(blob.bytes, async () => {
      signal?.throwIfAborted();
      const { status, body } = await this.#endpoint.send({ ...blob, do: 'get' }, signal);
      if (status === BLOB_STATUS.ok && (await hashInSlices('sha256', body)) === blob.sha256) return body;
      if (status === BLOB_STATUS.lost)
        throw new BlobError({ code: 'blob_store_unavailable', isLost: true }, body.toString('utf8', 0, 500));
      const problem =
        status === BLOB_STATUS.ok
          ? 'is corrupt. Restore it from a backup, and run "reeve tasks retry" for a task that has failed.'
          : 'is missing from the store: it was lost or deleted. Check what its task has done before you submit it again.';
      const facts = { code: 'blob_missing', ...(status === BLOB_STATUS.ok && { isCorrupt: true as const }) } as const;
      throw new BlobError(facts, `Blob ${blob.id} (${blob.bytes} bytes) ${problem}`);
    });
  }

  #observe<T>(value: string, { waiter, signal }: TransferOptions, transfer: () => Promise<T>): Promise<T> {
    if (waiter === undefined || this.#waits === undefined) return transfer();
    return this.#waits.observe({ taskId: waiter, value, signal }, transfer);
  }

  #keep(id: string, data: Buffer): void {
    if (!this.#cache.delete(id)) this.#cachedBytes += data.length;
    this.#cache.set(id, data);
    for (const [oldest, { length }] of this.#cache) {
      if (this.#cachedBytes <= CACHE_BYTES_MAX) return;
      this.#cache.delete(oldest);
      this.#cachedBytes -= length;
    }
  }
}
