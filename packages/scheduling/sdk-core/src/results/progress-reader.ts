import type { WatchedEvent } from '@reeve/client';
import type { Layout, ProgressRecord, TaskId } from '@reeve/tasks';
import type { TaskChange } from '../watch/task-changes.ts';

/** A worker has published new progress, which still has to be read. */
export interface ProgressTold {
  readonly kind: 'progress_told';
  readonly workerId: string;
}

/** Extracts new progress updates from the workers' progress records. */
export class ProgressReader {
  readonly #layout: Layout;
  readonly #taskIds: ReadonlySet<TaskId> | undefined;
  /** The timestamp of the latest known update, by worker. */
  readonly #known = new Map<string, number>();

  /** @param taskIds the tasks to report; all by default */
  constructor(layout: Layout, taskIds: ReadonlySet<TaskId> | undefined) {
    this.#layout = layout;
    this.#taskIds = taskIds;
  }

  toldBy({ type, path }: WatchedEvent): ProgressTold | undefined {
    const place = this.#layout.locate(path);
    if (place?.kind !== 'progress') return undefined;
    if (type === 'deleted') this.#known.delete(place.workerId);
    return type === 'created' || type === 'data_changed'
      ? { kind: 'progress_told', workerId: place.workerId }
      : undefined;
  }

  /** Returns a worker's updates since the last read. */
  changesIn({ tasks }: ProgressRecord, workerId: string): readonly TaskChange[] {
    const since = this.#known.get(workerId) ?? Number.NEGATIVE_INFINITY;
    const fresh = Object.entries(tasks).filter(([, { at }]) => at > since);
    this.#known.set(workerId, Math.max(since, ...fresh.map(([, { at }]) => at)));
    const wanted = fresh.filter(([taskId]) => this.#taskIds?.has(taskId as TaskId) !== false);
    return wanted.map(([taskId, progress]) => ({ kind: 'progress', taskId: taskId as TaskId, ...progress }));
  }
}
