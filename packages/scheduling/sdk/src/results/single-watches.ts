import type { Coordination, WatchedEvent } from '@reeve/client';
import { decodeStatusEvent, TaskStore, unwrapRecord } from '@reeve/task-store';
import type { Layout, TaskId, TaskStatus } from '@reeve/tasks';
import { onSessionEnd } from '../connection/armed-watch.ts';
import type { Call } from '../connection/call.ts';
import type { ReconnectingClient } from '../connection/reconnecting-client.ts';
import type { PendingWaits } from './pending-waits.ts';

/** Serves waits with one watch per task. A watch outlives a caller that gives up, and serves the next. */
export class SingleWatches {
  readonly #connection: ReconnectingClient;
  readonly #layout: Layout;
  readonly #waits: PendingWaits;
  readonly #watched = new Set<TaskId>();

  constructor(connection: ReconnectingClient, layout: Layout, waits: PendingWaits) {
    this.#connection = connection;
    this.#layout = layout;
    this.#waits = waits;
  }

  get size(): number {
    return this.#watched.size;
  }

  has(taskId: TaskId): boolean {
    return this.#watched.has(taskId);
  }

  /** Watches a task that has no watch yet. */
  add(taskId: TaskId): void {
    void this.#watch(taskId);
  }

  /** Never rejects. A failure is passed to the task's waits. */
  async #watch(taskId: TaskId): Promise<void> {
    this.#watched.add(taskId);
    const call = this.#connection.call({});
    try {
      while (this.#waits.has(taskId)) {
        const status = await this.#connection.repeat(call, (client) => this.#awaitStatus(client, taskId, call));
        if (status !== undefined) this.#waits.resolveAll(taskId, status);
      }
    } catch (error) {
      this.#waits.rejectAll(taskId, error);
    } finally {
      this.#watched.delete(taskId);
      call.dispose();
    }
  }

  /** Returns undefined if the watch was lost, or the status was deleted before it could be read. */
  async #awaitStatus(client: Coordination, taskId: TaskId, call: Call): Promise<TaskStatus | undefined> {
    let stopListening = () => {};
    const fired = new Promise<WatchedEvent | undefined>((resolve, reject) => {
      stopListening = onSessionEnd(client, () => resolve(undefined));
      client.exists(this.#layout.status(taskId), { watch: resolve }).then((stat) => stat && resolve(undefined), reject);
    });
    try {
      const content = (await call.until(fired))?.content;
      call.check();
      return (content && decodeStatusEvent(content)) ?? (await this.#read(client, taskId));
    } finally {
      stopListening();
    }
  }

  async #read(client: Coordination, taskId: TaskId): Promise<TaskStatus | undefined> {
    const [status] = await new TaskStore(client, this.#layout).readStatuses([taskId]);
    return unwrapRecord(status);
  }
}
