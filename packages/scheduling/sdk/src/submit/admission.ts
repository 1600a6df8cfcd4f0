import { TaskStoreError } from '@reeve/task-store';
import { decodeFullness, type Layout, namespaceAt } from '@reeve/tasks';
import type { CallOptions } from '../connection/call.ts';
import type { ReconnectingClient } from '../connection/reconnecting-client.ts';

/** How long a successful check is cached. */
const CACHE_MS = 100;

/** Checks the namespace quota before a submit. The default namespace has none. */
export class Admission {
  readonly #connection: ReconnectingClient;
  readonly #layout: Layout;
  readonly #namespace: string | undefined;
  #openUntil = 0;
  #shared: Promise<void> | undefined;

  constructor(connection: ReconnectingClient, layout: Layout) {
    this.#connection = connection;
    this.#layout = layout;
    this.#namespace = namespaceAt(layout.root)?.namespace;
  }

  /**
   * Returns undefined if no read is needed. Calls without limits of their own share one read.
   *
   * @throws ReeveError `namespace_full`
   */
  check(options: CallOptions): Promise<void> | undefined {
    const namespace = this.#namespace;
    if (namespace === undefined) return undefined;
    // While the shared read settles, a later submit must not pass those that wait for it.
    if (this.#shared === undefined && performance.now() < this.#openUntil) return undefined;
    if (options.signal !== undefined || options.timeoutMs !== undefined) return this.#read(namespace, options);
    this.#shared ??= this.#read(namespace, {}).finally(() => {
      this.#shared = undefined;
    });
    return this.#shared;
  }

  async #read(namespace: string, options: CallOptions): Promise<void> {
    await this.#connection.run(async (client, request) => {
      const [found] = await client.multiRead([{ op: 'getData', path: this.#layout.full }], request);
      if (found === undefined || !('data' in found) || found.data === null) return;
      throw new TaskStoreError({ code: 'namespace_full', namespace, ...decodeFullness(found.data) });
    }, options);
    this.#openUntil = performance.now() + CACHE_MS;
  }
}
