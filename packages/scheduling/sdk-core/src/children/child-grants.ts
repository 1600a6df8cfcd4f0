import { onAbort } from '@reeve/base/signals';
import type { Layout, TaskId } from '@reeve/tasks';
import type { ReconnectingClient } from '../connection/reconnecting-client.ts';
import type { GrantClaim } from '../submit/granted-submits.ts';

interface ChildGrantsOptions {
  readonly connection: ReconnectingClient;
  readonly layout: Layout;
  readonly parent: TaskId;
  readonly workerId: string;
  /** Aborted when the parent's attempt ends. */
  readonly signal: AbortSignal;
}

/** The watch costs three requests, which a parent with only one or two children would not earn back. */
const WATCH_FROM_CHILD = 2;

/**
 * Lets the children of one attempt use a slot grant while the parent is known to have no cancellation request. Otherwise
 * the primary has to see them first, because it holds back the children that a cancellation may reach.
 */
export class ChildGrants implements GrantClaim {
  readonly workerId: string;
  readonly #options: ChildGrantsOptions;
  #children = 0;
  #state: 'unknown' | 'uncancelled' | 'ruled_out' = 'unknown';

  constructor(options: ChildGrantsOptions) {
    this.#options = options;
    this.workerId = options.workerId;
  }

  readonly confirm = (): boolean => {
    this.#children += 1;
    if (this.#children === WATCH_FROM_CHILD) this.#watch().catch(this.#ruleOut);
    return this.#state === 'uncancelled';
  };

  async #watch(): Promise<void> {
    const { connection, layout, parent, signal } = this.#options;
    const client = connection.connected;
    if (client === undefined || signal.aborted) return;
    const path = layout.cancel(parent);
    // A persistent watch misses the events of a disconnection.
    const stopListening = client.onSession(this.#ruleOut);
    const watching = client.watch(path, 'persistent', this.#ruleOut);
    onAbort(signal, () => {
      stopListening();
      watching.then((watch) => watch.close()).catch(() => undefined);
    });
    const [, request] = await Promise.all([watching, client.exists(path)]);
    if (request === undefined && this.#state === 'unknown') this.#state = 'uncancelled';
  }

  readonly #ruleOut = (): void => {
    this.#state = 'ruled_out';
  };
}
