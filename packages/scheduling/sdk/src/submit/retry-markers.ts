import { OnceStore, RerunStore } from '@reeve/task-store';
import type { Layout, NewTask, TaskId } from '@reeve/tasks';
import type { CallOptions } from '../connection/call.ts';
import type { ReconnectingClient } from '../connection/reconnecting-client.ts';
import type { Placed } from './unique-submitter.ts';

export interface MarkedTask extends NewTask {
  /** For a child, its counterparts from earlier runs of its parent. */
  readonly replaces?: readonly TaskId[] | undefined;
}

/** Whether a bulk retry of other tasks must know of this one, even after it is deleted. */
export function needsRetryMarker({ spec, replaces }: MarkedTask): boolean {
  return (spec.retryOf ?? replaces) !== undefined || (spec.repeat === 'once' && spec.parent !== undefined);
}

/** Marks the originals of reruns, and the ancestors of at-most-once tasks. */
export class RetryMarkers {
  readonly #connection: ReconnectingClient;
  readonly #layout: Layout;
  /** Concurrent submits of one parent share a write. */
  readonly #marking = new Map<TaskId, Promise<void>>();

  constructor(connection: ReconnectingClient, layout: Layout) {
    this.#connection = connection;
    this.#layout = layout;
  }

  async record(tasks: readonly MarkedTask[], placed: readonly Placed[], options: CallOptions): Promise<void> {
    const parents = tasks.flatMap(({ spec }) => (spec.repeat === 'once' ? (spec.parent ?? []) : []));
    for (const parent of new Set(parents)) await this.#markAncestors(parent);
    const reruns = placed.flatMap(({ taskId }, at) => {
      const { spec, replaces = [] } = tasks[at] as MarkedTask;
      const originals = spec.retryOf === undefined ? replaces : [spec.retryOf, ...replaces];
      return originals.filter((original) => original !== taskId).map((original) => ({ taskId, original }));
    });
    if (reruns.length === 0) return;
    await this.#connection.run(
      (client, request) => new RerunStore(client, this.#layout).mark(reruns, request),
      options,
    );
  }

  #markAncestors(parent: TaskId): Promise<void> {
    const marking =
      this.#marking.get(parent) ??
      this.#connection
        .run((client, request) => new OnceStore(client, this.#layout).markAncestors(parent, 'submit', request), {})
        .finally(() => this.#marking.delete(parent));
    this.#marking.set(parent, marking);
    return marking;
  }
}
