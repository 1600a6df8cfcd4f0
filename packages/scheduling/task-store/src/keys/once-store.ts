import type { Coordination, RequestOptions } from '@reeve/client';
import { isWorkflow, type Layout, type TaskId } from '@reeve/tasks';
import { existAll, readAll, toSpecResult } from '../reads/read-records.ts';
import { addMarkers } from '../tasks/markers.ts';

/** Deleting and resubmitting ids can form a cycle, and a task that submits its successor forms an endless chain. */
const ANCESTORS_MAX = 100;

/** Records with a task that its retry may start at-most-once work again, because that work is usually deleted first. */
export class OnceStore {
  readonly #client: Coordination;
  readonly #layout: Layout;

  constructor(client: Coordination, layout: Layout) {
    this.#client = client;
    this.#layout = layout;
  }

  /** Marks the parent of an at-most-once task, and its ancestors. Idempotent. A refusal is no error: a full coordinator must still delete tasks. */
  async markAncestors(parent: TaskId, occasion: 'submit' | 'deletion', options?: RequestOptions): Promise<void> {
    const layout = this.#layout;
    const unmarked: TaskId[] = [];
    let next: TaskId | undefined = parent;
    for (let depth = 0; next !== undefined && depth < ANCESTORS_MAX; depth += 1) {
      const [task, marker] = await readAll(this.#client, [layout.task(next), this.#toPath(next)], options);
      const spec = toSpecResult(task);
      if (spec.kind !== 'found' || marker?.ok === true) break;
      // Until a workflow's own step is deleted, its outcome shows whether a retry would repeat it.
      if (occasion === 'deletion' || unmarked.length > 0 || !isWorkflow(spec.value)) unmarked.unshift(next);
      next = spec.value.parent;
    }
    // From the top, so that the ancestors of a marked task are always marked.
    const markers = unmarked.map((taskId) => ({ taskId, path: this.#toPath(taskId) }));
    await addMarkers({ client: this.#client, layout }, markers);
  }

  async findMarked(taskIds: readonly TaskId[], options?: RequestOptions): Promise<readonly TaskId[]> {
    const paths = taskIds.map((taskId) => this.#toPath(taskId));
    const exists = await existAll(this.#client, paths, options);
    return taskIds.filter((_, at) => exists[at]);
  }

  #toPath(taskId: TaskId): string {
    return `${this.#layout.signalsOf(taskId)}/~once`;
  }
}
