import type { WatchedEvent } from '@reeve/client';
import type { Layout, ProgressRecord, TaskId } from '@reeve/tasks';
import type { TaskChange } from '../watch/task-changes.ts';

/** A worker has said how far its tasks are: what it said is still to be read. */
export interface ProgressTold {
  readonly kind: 'progress_told';
  readonly workerId: string;
}

/** Finds out what is new in the progress that workers tell. */
export class ProgressReader {
  readonly #layout: Layout;
  readonly #taskIds: ReadonlySet<TaskId> | undefined;
  /** When the latest was said that is known, by worker. */
  readonly #known = new Map<string, number>();

  /** @param taskIds only these matter; all unless given */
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

  /** What a worker has said since it was read last. */
  changesIn({ tasks }: ProgressRecord, workerId: string): readonly TaskChange[] {
    const since = this.#known.get(workerId) ?? Number.NEGATIVE_INFINITY;
    const fresh = Object.entries(tasks).filter(([, { at }]) => at > since);
    this.#known.set(workerId, Math.max(since, ...fresh.map(([, { at }]) => at)));
    const wanted = fresh.filter(([taskId]) => this.#taskIds?.has(taskId as TaskId) !== false);
    return wanted.map(([taskId, progress]) => ({ kind: 'progress', taskId: taskId as TaskId, ...progress }));
  }
}
