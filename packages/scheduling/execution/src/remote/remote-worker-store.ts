import type { Coordination, RequestOptions } from '@reeve/client';
import { type AssignedTask, existAll, WorkerStore } from '@reeve/task-store';
import type { Layout } from '@reeve/tasks';

/** The store of a session that moved here from another console, where some tasks of a batch may have finished. */
export class RemoteWorkerStore extends WorkerStore {
  readonly #client: Coordination;
  readonly #layout: Layout;

  constructor(client: Coordination, workerId: string, layout: Layout) {
    super(client, workerId, layout);
    this.#client = client;
    this.#layout = layout;
  }

  override async readBatch(batch: string, options?: RequestOptions): Promise<readonly AssignedTask[]> {
    const tasks = await super.readBatch(batch, options);
    const paths = tasks.flatMap(({ taskId }) => [this.#layout.status(taskId), this.#layout.retry(taskId)]);
    const there = await existAll(this.#client, paths, options);
    return tasks.filter((_, at) => there[2 * at] !== true && there[2 * at + 1] !== true);
  }
}
