import type { Coordination, RequestOptions, TransactionPart } from '@reeve/client';
import type { Layout, TaskId } from '@reeve/tasks';
import { changedSpec, decodeRetry, dueRetry } from '@reeve/tasks';
import { writeMulti } from './multi-write.ts';
import { existAll, readAll, toRecordResult, toSpecResult } from './read-records.ts';

/** Which of the tasks were changed; the others had changed before. */
export type ChangedTasks = readonly TaskId[];

/** What people change of tasks that others have submitted: where and when they run, and that they are there at all. */
export class TaskChangesStore {
  readonly #client: Coordination;
  readonly #layout: Layout;

  constructor(client: Coordination, layout: Layout) {
    this.#client = client;
    this.#layout = layout;
  }

  /**
   * Puts tasks that wait into another queue. One that was tried before stays. Where one is assigned meanwhile, its children stay
   * the same: they are known by the version of its znode, less its moves.
   */
  async move(taskIds: readonly TaskId[], queue: string, options?: RequestOptions): Promise<ChangedTasks> {
    const layout = this.#layout;
    const tried = await existAll(
      this.#client,
      taskIds.flatMap((taskId) => [layout.retry(taskId), layout.status(taskId)]),
      options,
    );
    const fresh = taskIds.filter((_, at) => tried[2 * at] !== true && tried[2 * at + 1] !== true);
    const specs = await readAll(
      this.#client,
      fresh.map((taskId) => layout.task(taskId)),
      options,
    );
    const items = fresh.flatMap((taskId, at) => {
      const there = specs[at];
      if (there === undefined || !('data' in there) || toSpecResult(there).kind !== 'found') return [];
      return [{ taskId, version: there.stat.version, data: changedSpec(there.data, { queue }) }];
    });
    const partsOf = ({ taskId, version, data }: (typeof items)[number]): TransactionPart[] => [
      { op: 'setData', path: layout.task(taskId), data, version },
    ];
    const refusals = await writeMulti(this.#client, { items, partsOf }, options);
    return items.filter((_, at) => refusals[at] === undefined).map(({ taskId }) => taskId);
  }

  /**
   * Has tasks that wait for their time, or for their next attempt, start as soon as a worker is free. Its specification is
   * written in any case: that is what has the primary look at a task again.
   */
  async start(taskIds: readonly TaskId[], options?: RequestOptions): Promise<ChangedTasks> {
    const layout = this.#layout;
    const paths = taskIds.flatMap((taskId) => [layout.task(taskId), layout.retry(taskId)]);
    const found = await readAll(this.#client, paths, options);
    const items = taskIds.flatMap((taskId, at) => {
      const [spec, retry] = [found[2 * at], found[2 * at + 1]];
      if (spec === undefined || !('data' in spec) || toSpecResult(spec).kind !== 'found') return [];
      const parts: TransactionPart[] = [];
      if (retry !== undefined && 'data' in retry && toRecordResult('retry', retry, decodeRetry).kind === 'found') {
        const { version } = retry.stat;
        parts.push({ op: 'setData', path: layout.retry(taskId), data: dueRetry(retry.data), version });
      }
      const data = changedSpec(spec.data, { notBefore: 0 });
      parts.push({ op: 'setData', path: layout.task(taskId), data, version: spec.stat.version });
      return [{ taskId, parts }];
    });
    const refusals = await writeMulti(this.#client, { items, partsOf: ({ parts }) => parts }, options);
    return items.filter((_, at) => refusals[at] === undefined).map(({ taskId }) => taskId);
  }

  /** Deletes finished tasks with all that belongs to them. One that is not finished any more stays. */
  async remove(taskIds: readonly TaskId[], options?: RequestOptions): Promise<ChangedTasks> {
    const layout = this.#layout;
    const leftBy = (taskId: TaskId) => [
      layout.task(taskId),
      layout.retry(taskId),
      layout.cancel(taskId),
      layout.checkpoint(taskId),
    ];
    const paths = taskIds.map(leftBy);
    const left = await existAll(this.#client, paths.flat(), options);
    const items = taskIds.map((taskId, at) => ({
      taskId,
      // The status goes last: without it the task would be taken for one that waits.
      paths: [...(paths[at] ?? []).filter((_, part) => left[4 * at + part] === true), layout.status(taskId)],
    }));
    const partsOf = (item: (typeof items)[number]): TransactionPart[] =>
      item.paths.map((path) => ({ op: 'delete', path }));
    const refusals = await writeMulti(this.#client, { items, partsOf }, options);
    return taskIds.filter((_, at) => refusals[at] === undefined);
  }
}
