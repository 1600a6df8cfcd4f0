import { codeOf, deferred } from '@reeve/base';
import type { Coordination } from '@reeve/client';
import { Contender, type ContenderEvent } from '../contenders/contender.ts';
import { retryCleanup } from '../recipe/cleanup.ts';
import { recipeError } from '../recipe/recipe-error.ts';
import { listEach } from './read-results.ts';

export interface WaiterQueueOptions {
  /** The parent znode of the waiters. */
  readonly parent: string;
  /** The data of this waiter's znode. */
  readonly data: Uint8Array;
  /** The znodes whose children the first waiter watches. */
  readonly lists: readonly string[];
}

/**
 * Queues the clients that wait for a change to some child lists. Only the first watches the lists, which avoids the
 * herd effect.
 */
export class WaiterQueue {
  readonly #client: Coordination;
  readonly #options: WaiterQueueOptions;
  readonly #watched = new Set<string>();
  #contender: Contender | undefined;
  #refused: unknown;
  #notified = deferred();

  constructor(client: Coordination, options: WaiterQueueOptions) {
    this.#client = client;
    this.#options = options;
  }

  /** `away`: not waiting. `behind`: queued behind other waiters. `first`: watching the lists. */
  get phase(): 'away' | 'behind' | 'first' {
    if (this.#contender === undefined) return 'away';
    return this.#contender.state === 'granted' ? 'first' : 'behind';
  }

  /** Joins the waiters. @throws the same errors as `Contender.enter` */
  async enter(signal: AbortSignal): Promise<void> {
    const { parent, data } = this.#options;
    const contender = new Contender(this.#client, { path: parent, name: 'wait-', data });
    this.#contender = contender;
    contender.events.subscribe((event) => {
      if (this.#contender === contender) this.#onContenderEvent(event);
      this.notify();
    });
    try {
      await contender.enter(signal);
    } catch (error) {
      if (this.#contender === contender) await this.leave();
      // The position may have been lost to a brief disconnect. The caller retries.
      if (codeOf(error) !== 'lost') throw error;
    }
  }

  /**
   * Reads the children of each list, and watches them if this waiter is first.
   *
   * @throws the error with which the server rejected this waiter
   */
  async readLists(): Promise<readonly (readonly string[])[]> {
    if (this.#refused !== undefined) throw this.#refused;
    const { lists } = this.#options;
    if (this.phase !== 'first') return listEach(this.#client, lists);
    return Promise.all(
      lists.map((path) => {
        this.#watched.add(path);
        return this.#client.getChildren(path, { watch: this.notify });
      }),
    );
  }

  /** Ends `untilNotified`. Also called when this waiter becomes first, when a list changes, or when the position is lost. */
  readonly notify = (): void => this.#notified.resolve();

  /** Forgets the notifications so far. Call it before checking what they announce. */
  reset(): void {
    this.#notified = deferred();
  }

  /** Waits for a notification since the last `reset`, and resets. */
  async untilNotified(): Promise<void> {
    await this.#notified.promise;
    this.reset();
  }

  /** Leaves the waiters and removes the watches. Takes at most two seconds. */
  async leave(): Promise<void> {
    const contender = this.#contender;
    this.#contender = undefined;
    await Promise.all([this.#unwatch(), contender?.leave()]);
  }

  async #unwatch(): Promise<void> {
    const watched = [...this.#watched];
    this.#watched.clear();
    await Promise.all(
      watched.map((path) => retryCleanup(this.#client, path, () => this.#client.unwatch(path, this.notify))),
    );
  }

  #onContenderEvent(event: ContenderEvent): void {
    if (event.kind !== 'lost') return;
    this.#contender = undefined;
    if (event.reason === 'refused') this.#refused = event.cause ?? recipeError('lost', this.#options.parent);
  }
}
