import { TaskStore } from '@reeve/task-store';
import { findValue, type Layout, type TaskId } from '@reeve/tasks';
import type { ReconnectingClient } from '../connection/reconnecting-client.ts';
import { readQueueLimits } from '../waiting/limits.ts';

const FRESH_MS = 5_000;

/** Finds the running tasks that take up a place which the task that they await may need. */
export class SharedLimits {
  readonly #connection: ReconnectingClient;
  readonly #layout: Layout;
  #queueLimits: { readonly limits: ReadonlyMap<string, number>; readonly untilMs: number } | undefined;

  constructor(connection: ReconnectingClient, layout: Layout) {
    this.#connection = connection;
    this.#layout = layout;
  }

  /** Whether `awaited` is waiting, and has a limited queue, a concurrency key or a resource in common with `waiter`. */
  isBlocking(waiter: TaskId, awaited: TaskId): Promise<boolean> {
    return this.#connection.run(async (client, request) => {
      const store = new TaskStore(client, this.#layout);
      const [own, other] = (await store.readSpecs([waiter, awaited], request)).map(findValue);
      if (own === undefined || other === undefined) return false;
      if (own.queue === other.queue && performance.now() >= (this.#queueLimits?.untilMs ?? 0)) {
        const limits = await readQueueLimits(client, this.#layout, request);
        this.#queueLimits = { limits, untilMs: performance.now() + FRESH_MS };
      }
      const isShared =
        (own.queue === other.queue && this.#queueLimits?.limits.has(own.queue)) ||
        own.keys?.some((key) => other.keys?.includes(key)) ||
        Object.keys(own.needs ?? {}).some((name) => Object.hasOwn(other.needs ?? {}, name));
      return isShared === true && (await store.describe(awaited, request))?.state === 'waiting';
    });
  }
}
