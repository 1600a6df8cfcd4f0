import { markOnceAncestors, markReruns } from '@reeve/task-store';
import type { Layout, NewTask, TaskId } from '@reeve/tasks';
import type { CallOptions } from '../connection/call.ts';
import type { ReconnectingClient } from '../connection/reconnecting-client.ts';
import type { PreparedTask } from './prepared-task.ts';
import type { Placed } from './unique-submitter.ts';

export function isRerun({ spec, replaces }: PreparedTask): boolean {
  return (spec.retryOf ?? replaces) !== undefined;
}

export function isOnceChild({ spec }: NewTask): boolean {
  return spec.repeat === 'once' && spec.parent !== undefined;
}

/** Marks what a bulk retry must know of a task even after that is deleted. */
export class RetryMarkers {
  readonly #connection: ReconnectingClient;
  readonly #layout: Layout;
  /** Concurrent submits of one parent share a write. */
  readonly #marking = new Map<TaskId, Promise<void>>();

  constructor(connection: ReconnectingClient, layout: Layout) {
    this.#connection = connection;
    this.#layout = layout;
  }

  /** Call it before at-most-once children are written, so that none exists without its marks. */
  async markAncestors(tasks: readonly NewTask[]): Promise<void> {
    const parents = tasks.filter(isOnceChild).flatMap(({ spec }) => spec.parent ?? []);
    for (const parent of new Set(parents)) await this.#markAncestors(parent);
  }

  async markOriginals(tasks: readonly PreparedTask[], placed: readonly Placed[], options: CallOptions): Promise<void> {
    const reruns = placed.flatMap(({ taskId }, at) => {
      const { spec, replaces = [] } = tasks[at] as PreparedTask;
      const originals = spec.retryOf === undefined ? replaces : [spec.retryOf, ...replaces];
      return originals.filter((original) => original !== taskId).map((original) => ({ taskId, original }));
    });
    if (reruns.length === 0) return;
    await this.#connection.run(
      (client, request) => markReruns({ client, layout: this.#layout }, reruns, request),
      options,
    );
  }

  #markAncestors(parent: TaskId): Promise<void> {
    return this.#marking.getOrInsertComputed(parent, () =>
      this.#connection
        .run((client, request) =>
          markOnceAncestors({ client, layout: this.#layout }, { parent, occasion: 'submit' }, request),
        )
        .finally(() => this.#marking.delete(parent)),
    );
  }
}
