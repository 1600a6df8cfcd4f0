import type { Coordination, RequestOptions } from '@reeve/client';
import { decodeStatus, type Layout, type TaskId } from '@reeve/tasks';
import { readOutlines } from '../reads/read-pages.ts';
import { existAll, toRecordResult } from '../reads/read-records.ts';
import { addMarkers, listMarkedIds } from './markers.ts';

const MARKER_PREFIX = '~rerun-';
/** A task with this many reruns counts as replaced, whatever their outcomes. */
const MARKERS_MAX = 16;

/** So does one with a longer chain of cancelled reruns. */
const CHAIN_MAX = 8;

export interface Rerun {
  readonly taskId: TaskId;
  readonly original: TaskId;
}

/** Records with a task that it was rerun as a new task, because the rerun is usually deleted first. */
export class RerunStore {
  readonly #client: Coordination;
  readonly #layout: Layout;

  constructor(client: Coordination, layout: Layout) {
    this.#client = client;
    this.#layout = layout;
  }

  /** Idempotent. A refusal is no error, because the reruns are already submitted, and their specs name the originals. */
  async mark(reruns: readonly Rerun[], options?: RequestOptions): Promise<void> {
    const layout = this.#layout;
    const originals = [...new Set(reruns.map(({ original }) => original))];
    const specs = originals.map((taskId) => layout.task(taskId));
    const exists = await existAll(this.#client, specs, options);
    const retained = originals.filter((_, at) => exists[at]);
    const marked = await this.#listReruns(retained, options);
    const markers = reruns.flatMap(({ taskId, original }) => {
      const known = marked.get(original);
      if (known === undefined || known.push(taskId) > MARKERS_MAX) return [];
      return [{ taskId: original, path: `${layout.signalsOf(original)}/${MARKER_PREFIX}${taskId}` }];
    });
    await addMarkers({ client: this.#client, layout }, markers);
  }

  /** Returns the tasks that have a rerun which is not known to be cancelled, or is itself replaced. */
  async findReplaced(taskIds: readonly TaskId[], options?: RequestOptions, depth = 0): Promise<readonly TaskId[]> {
    if (taskIds.length === 0 || depth > CHAIN_MAX) return taskIds;
    const marked = await this.#listReruns(taskIds, options);
    const reruns = [...marked.values()].flat();
    const paths = reruns.map((taskId) => this.#layout.status(taskId));
    const statuses = await readOutlines(this.#client, paths, options);
    const cancelled = new Set(
      reruns.filter((_, at) => {
        const status = toRecordResult('status', statuses[at], decodeStatus);
        return status.kind === 'found' && status.value.outcome === 'cancelled';
      }),
    );
    for (const taskId of await this.findReplaced([...cancelled], options, depth + 1)) cancelled.delete(taskId);
    return [...marked]
      .filter(([, own]) => own.length >= MARKERS_MAX || own.some((taskId) => !cancelled.has(taskId)))
      .map(([original]) => original);
  }

  #listReruns(taskIds: readonly TaskId[], options?: RequestOptions): Promise<ReadonlyMap<TaskId, TaskId[]>> {
    return listMarkedIds({ client: this.#client, layout: this.#layout }, { taskIds, prefix: MARKER_PREFIX }, options);
  }
}
