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

  constructor(connection: ReconnectingClient, layout: Layout) {
    this.#connection = connection;
    this.#layout = layout;
    this.#namespace = namespaceAt(layout.root)?.namespace;
  }

  /** @throws ReeveError `namespace_full` */
  async check(options: CallOptions): Promise<void> {
    const namespace = this.#namespace;
    if (namespace === undefined || performance.now() < this.#openUntil) return;
    await this.#connection.run(async (client, request) => {
      const [found] = await client.multiRead([{ op: 'getData', path: this.#layout.full }], request);
      if (found === undefined || !('data' in found) || found.data === null) return;
      throw new TaskStoreError({ code: 'namespace_full', namespace, ...decodeFullness(found.data) });
    }, options);
    this.#openUntil = performance.now() + CACHE_MS;
  }
}
