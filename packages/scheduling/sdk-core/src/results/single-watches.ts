import { deferred } from '@reeve/base';
import type { Coordination, WatchedEvent } from '@reeve/client';
import { decodeStatusEvent, TaskStore, unwrapRecord } from '@reeve/task-store';
import type { Layout, TaskId, TaskStatus } from '@reeve/tasks';
import { onSessionEnd } from '../connection/armed-watch.ts';
import type { Call } from '../connection/call.ts';
import type { ReconnectingClient } from '../connection/reconnecting-client.ts';
import type { PendingWaits } from './pending-waits.ts';

/** Watches that no wait has asked for yet. One that is never needed lasts until its task finishes. */
const EARLY_WATCHES_MAX = 16;

/**
 * Serves waits with one watch per task. A watch outlives a caller that gives up, and serves the next.
 *
 * Usually the event brings the status. Everything else, such as an existing status or a lost session, is left to `#pursue`.
 */
export class SingleWatches {
  readonly #connection: ReconnectingClient;
  readonly #layout: Layout;
  readonly #waits: PendingWaits;
  /** The tasks whose watch on `#client` has not fired. */
  readonly #armed = new Set<TaskId>();
  /** Those among them that have had no wait. */
  readonly #early = new Set<TaskId>();
  readonly #pursued = new Set<TaskId>();
  #client: Coordination | undefined;

  constructor(connection: ReconnectingClient, layout: Layout, waits: PendingWaits) {
    this.#connection = connection;
    this.#layout = layout;
    this.#waits = waits;
  }

  /** The number of watches that waits have asked for. */
  get size(): number {
    return this.#armed.size - this.#early.size + this.#pursued.size;
  }

  /** Uses the task's watch for a new wait. Returns false if it has none. */
  reuse(taskId: TaskId): boolean {
    this.#early.delete(taskId);
    return this.#armed.has(taskId) || this.#pursued.has(taskId);
  }

  /** Watches a task that has no watch yet. */
  add(taskId: TaskId): void {
    if (!this.#arm(taskId)) void this.#pursue(taskId);
  }

  /** Watches a task before its wait begins, if that is possible at once. */
  addEarly(taskId: TaskId): void {
    if (this.#early.size === EARLY_WATCHES_MAX || this.#armed.has(taskId) || this.#pursued.has(taskId)) return;
    if (this.#arm(taskId)) this.#early.add(taskId);
  }

  #arm(taskId: TaskId): boolean {
    const client = this.#connection.connected;
    if (client === undefined) return false;
    if (client !== this.#client) void this.#follow(client);
    this.#armed.add(taskId);
    client.exists(this.#layout.status(taskId), { watch: this.#onEvent }).then(
      (stat) => stat && this.#settle(taskId, undefined),
      () => this.#settle(taskId, undefined),
    );
    return true;
  }

  /** Watches do not fire once their session has ended or the connection is closed. */
  async #follow(client: Coordination): Promise<void> {
    this.#client = client;
    const call = this.#connection.call({});
    const ended = deferred();
    const stopListening = onSessionEnd(client, ended.resolve);
    await call.until(ended.promise);
    stopListening();
    call.dispose();
    for (const taskId of [...this.#armed]) this.#settle(taskId, undefined);
  }

  readonly #onEvent = ({ path, content }: WatchedEvent): void =>
    this.#settle(path.slice(path.lastIndexOf('/') + 1) as TaskId, content);

  #settle(taskId: TaskId, content: WatchedEvent['content']): void {
    this.#early.delete(taskId);
    if (!this.#armed.delete(taskId) || !this.#waits.has(taskId)) return;
    const status = content && decodeStatusEvent(content);
    if (status === undefined) void this.#pursue(taskId);
    else this.#waits.resolveAll(taskId, status);
  }

  /** Reads and watches the status, across sessions. Never rejects: a failure is passed to the task's waits. */
  async #pursue(taskId: TaskId): Promise<void> {
    this.#pursued.add(taskId);
    const call = this.#connection.call({});
    try {
      while (this.#waits.has(taskId)) {
        const status = await this.#connection.repeat(call, (client) => this.#readOrWait(client, taskId, call));
        if (status !== undefined) this.#waits.resolveAll(taskId, status);
      }
    } catch (error) {
      this.#waits.rejectAll(taskId, error);
    } finally {
      this.#pursued.delete(taskId);
      call.dispose();
    }
  }

  /** Returns the status, or undefined once it is worth reading again. */
  async #readOrWait(client: Coordination, taskId: TaskId, call: Call): Promise<TaskStatus | undefined> {
    const [found] = await new TaskStore(client, this.#layout).readStatuses([taskId]);
    const status = unwrapRecord(found);
    if (status !== undefined) return status;
    let stopListening = () => {};
    const fired = new Promise<WatchedEvent | undefined>((resolve, reject) => {
      stopListening = onSessionEnd(client, () => resolve(undefined));
      client.exists(this.#layout.status(taskId), { watch: resolve }).then((stat) => stat && resolve(undefined), reject);
    });
    try {
      const content = (await call.until(fired))?.content;
      call.check();
      return content && decodeStatusEvent(content);
    } finally {
      stopListening();
    }
  }
}
