import { ignoreCodes } from '@reeve/base';
import type { Coordination } from '@reeve/client';
import { deleteIfExists } from '../recipe/cleanup.ts';
import { createUnder } from '../recipe/ensure-path.ts';
import { retryOrAbort } from '../recipe/retrying.ts';
import { toAbortSignal, type WaitOptions } from '../recipe/waiting.ts';
import { untilPresence } from './until-presence.ts';

/**
 * A distributed barrier that blocks all waiters while it is closed. It stays closed if the client that closed it dies.
 *
 * The barrier is closed while its znode exists. Compatible with Curator's `DistributedBarrier` and kazoo's `Barrier`.
 *
 * @example
 * const maintenance = new Barrier(client, '/maintenance');
 * await maintenance.wait({ timeoutMs: 60_000 });
 */
export class Barrier {
  readonly path: string;
  readonly #client: Coordination;

  constructor(client: Coordination, path: string) {
    this.path = path;
    this.#client = client;
  }

  /** Whether the barrier is closed, according to the connected server. Throws the same errors as `wait`. */
  isClosed(options: WaitOptions = {}): Promise<boolean> {
    return this.#retrying(options, async () => (await this.#client.exists(this.path)) !== undefined);
  }

  /** Closes the barrier. Idempotent. Throws the same errors as `wait`. */
  async close(options: WaitOptions = {}): Promise<void> {
    const create = () => createUnder(this.#client, this.path, { data: Buffer.alloc(0), mode: 'persistent' });
    await this.#retrying(options, create).catch(ignoreCodes('node_exists'));
  }

  /** Opens the barrier and releases all waiters. Idempotent. Throws the same errors as `wait`. */
  open(options: WaitOptions = {}): Promise<void> {
    return this.#retrying(options, () => deleteIfExists(this.#client, this.path));
  }

  /**
   * Waits until the barrier is open. Leaves no watch behind.
   *
   * @throws RecipeError `session_over`, `aborted` or `deadline_exceeded`
   * @throws ClientError if the server rejects a request
   */
  async wait(options: WaitOptions = {}): Promise<void> {
    // A timeout of 0 still allows one check, bounded by the session timeout.
    const { signal, timeoutMs } = options;
    const checkTimeoutMs = this.#client.sessionTimeoutMs;
    if (timeoutMs === 0 && !(await this.isClosed({ signal, timeoutMs: checkTimeoutMs }))) return;
    await untilPresence(this.#client, { path: this.path, is: 'gone' }, toAbortSignal(options));
  }

  #retrying<T>(options: WaitOptions, step: () => Promise<T>): Promise<T> {
    return retryOrAbort({ client: this.#client, path: this.path, stopped: toAbortSignal(options) }, step);
  }
}
