import { deferred, ignoreCodes, invariant } from '@reeve/base';
import type { Coordination } from '@reeve/client';
import { ensurePath } from '../recipe/ensure-path.ts';
import { retrying } from '../recipe/retrying.ts';

/** The count is a big-endian 32-bit signed integer, as in Curator's `SharedCount`. */
const COUNT_BYTES = 4;
const COUNT_MAX = 0x7fffffff;

/** The shared size of a semaphore, stored in a znode. */
export class SemaphoreCount {
  readonly #client: Coordination;
  readonly #path: string;

  constructor(client: Coordination, path: string) {
    this.#client = client;
    this.#path = path;
  }

  /** Returns the count, or `undefined` if none has been set. */
  async read(watch?: () => void): Promise<number | undefined> {
    for (;;) {
      const znode = await this.#client.getData(this.#path, watch && { watch }).catch(ignoreCodes('no_node'));
      if (znode !== undefined) return decodeCount(znode.data);
      if (watch === undefined) return undefined;
      // Watch for the znode's creation. If it already exists by now, read it again.
      if ((await this.#client.exists(this.#path, { watch })) === undefined) return undefined;
    }
  }

  async write(count: number): Promise<void> {
    invariant(
      Number.isInteger(count) && count >= 0 && count <= COUNT_MAX,
      'the number of leases must be a non-negative 32-bit integer',
    );
    const data = Buffer.alloc(COUNT_BYTES);
    data.writeInt32BE(count);
    await retrying({ client: this.#client, path: this.#path }, async () => {
      // Check first: a client may be allowed to set the count but not to create it.
      if ((await this.#client.exists(this.#path)) === undefined) await ensurePath(this.#client, this.#path);
      await this.#client.setData(this.#path, data);
    });
  }

  /** Calls `changed` with the count now and on every change, until `stopped` is aborted. Never rejects. */
  async follow(changed: (count: number | undefined) => void, stopped: AbortSignal): Promise<void> {
    let change = deferred();
    const onChange = () => change.resolve();
    stopped.addEventListener('abort', onChange, { once: true });
    const retry = { client: this.#client, path: this.#path, stopped };
    try {
      while (!stopped.aborted) {
        change = deferred();
        changed(await retrying(retry, () => this.read(onChange)));
        await change.promise;
      }
    } catch {
      // The waiting contender hits the same error and reports it.
    } finally {
      await this.#client.unwatch(this.#path, onChange).catch(() => undefined);
    }
  }
}

function decodeCount(data: Buffer | null): number | undefined {
  return data?.length === COUNT_BYTES ? data.readInt32BE() : undefined;
}
