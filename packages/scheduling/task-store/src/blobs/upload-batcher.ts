import { deferred } from '@reeve/base';
import { onAbort } from '@reeve/base/signals';
import { BATCH_BYTES_MAX, BATCH_VALUES_MAX, type BlobValue, encodeBatch } from './blob-batch.ts';
import type { BlobEndpoint } from './blob-endpoint.ts';
import { toUnavailableError } from './blob-protocol.ts';
import type { ByteBudget } from './byte-budget.ts';

interface Member {
  readonly value: BlobValue;
  /** Without an id, the value needs a request of its own. */
  readonly resolve: (id: string | undefined) => void;
  readonly reject: (error: unknown) => void;
}

interface Batch {
  readonly members: Set<Member>;
  bytes: number;
  /** Aborted when the last member has left. */
  readonly abandoned: AbortController;
}

/**
 * Uploads small values. Those of one tick share a request, as do those that wait for the budget together. No value waits
 * for a batch to fill.
 */
export class UploadBatcher {
  readonly #endpoint: Pick<BlobEndpoint, 'send'>;
  readonly #budget: ByteBudget;
  #open: Batch | undefined;

  /** @param budget bounds the requests */
  constructor(endpoint: Pick<BlobEndpoint, 'send'>, budget: ByteBudget) {
    this.#endpoint = endpoint;
    this.#budget = budget;
  }

  /** Resolves to the id of the new blob once it is durable. @throws BlobError */
  async upload(value: BlobValue, signal: AbortSignal | undefined): Promise<string> {
    const id = await this.#join(value, signal);
    return id ?? this.#budget.run(value.data.length, () => uploadAlone(this.#endpoint, value, signal));
  }

  async #join(value: BlobValue, signal: AbortSignal | undefined): Promise<string | undefined> {
    signal?.throwIfAborted();
    const { promise, resolve, reject } = deferred<string | undefined>();
    const member = { value, resolve, reject };
    const batch = this.#findRoom(value.data.length);
    batch.members.add(member);
    batch.bytes += value.data.length;
    const leave = () => {
      batch.members.delete(member);
      reject(toUnavailableError('The upload was aborted.'));
      if (batch.members.size > 0) return;
      this.#close(batch);
      batch.abandoned.abort(signal?.reason);
    };
    const stopListening = signal && onAbort(signal, leave);
    try {
      return await promise;
    } finally {
      stopListening?.();
    }
  }

  #findRoom(bytes: number): Batch {
    const open = this.#open;
    if (open !== undefined && open.members.size < BATCH_VALUES_MAX && open.bytes + bytes <= BATCH_BYTES_MAX)
      return open;
    const batch: Batch = { members: new Set(), bytes: 0, abandoned: new AbortController() };
    this.#open = batch;
    process.nextTick(() => void this.#budget.run(BATCH_BYTES_MAX, () => this.#send(batch)));
    return batch;
  }

  #close(batch: Batch): void {
    if (this.#open === batch) this.#open = undefined;
  }

  async #send(batch: Batch): Promise<void> {
    this.#close(batch);
    const members = [...batch.members];
    try {
      const values = members.map(({ value }) => value);
      const ids = await this.#request(values, batch.abandoned.signal);
      for (const [at, { resolve }] of members.entries()) resolve(ids[at] || undefined);
    } catch (error) {
      for (const { reject } of members) reject(error);
    }
  }

  /** Lacks the id of a value that history has declined. */
  async #request(values: readonly BlobValue[], signal: AbortSignal): Promise<readonly string[]> {
    const [first] = values;
    if (first === undefined) return [];
    if (values.length === 1) return [await uploadAlone(this.#endpoint, first, signal)];
    const { body } = await this.#endpoint.send({ do: 'putAll', data: encodeBatch(values) }, signal);
    return body.toString().split('\n');
  }
}

/** Uploads a value in a request of its own, and resolves to the id of the new blob. @throws BlobError */
export async function uploadAlone(
  endpoint: Pick<BlobEndpoint, 'send'>,
  value: BlobValue,
  signal: AbortSignal | undefined,
): Promise<string> {
  signal?.throwIfAborted();
  return (await endpoint.send({ do: 'put', ...value }, signal)).body.toString();
}
