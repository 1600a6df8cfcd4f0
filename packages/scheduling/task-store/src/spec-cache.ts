import type { WatchedEvent, Znode } from '@reeve/client';
import type { PendingTask, TaskRecords } from '@reeve/scheduler';
import type { Layout } from '@reeve/tasks';
import { toSpecResult } from './read-records.ts';

/** So many are kept: whoever is told of more at once asks for all of them together. */
const KEPT_MAX = 16;

/**
 * Specifications that came along with the news of their tasks. Where little happens they spare the primary a question, and
 * the worker another.
 */
export class SpecCache {
  readonly #folder: string;
  readonly #contents = new Map<string, Znode>();

  constructor(layout: Layout) {
    this.#folder = `${layout.tasks}/`;
  }

  /** Something has changed. What was known of a task that came or changed without its content counts no more. */
  told({ path, content }: Pick<WatchedEvent, 'path' | 'content'>): void {
    if ((content === undefined && this.#contents.size === 0) || !path.startsWith(this.#folder)) return;
    const taskId = path.slice(path.lastIndexOf('/') + 1);
    this.#contents.delete(taskId);
    if (content === undefined) return;
    this.#contents.set(taskId, content);
    if (this.#contents.size <= KEPT_MAX) return;
    const [oldest = ''] = this.#contents.keys();
    this.#contents.delete(oldest);
  }

  /** Changes may be missed from now on. */
  forget(): void {
    this.#contents.clear();
  }

  /** What placement needs of these tasks; undefined when any of it must be read. */
  readingsOf(tasks: readonly PendingTask[]): readonly TaskRecords[] | undefined {
    if (tasks.length > this.#contents.size) return undefined;
    const readings: TaskRecords[] = [];
    for (const { taskId, requirements, retryUnread } of tasks) {
      const content = this.#contents.get(taskId);
      if (content === undefined || requirements !== undefined || retryUnread) return undefined;
      readings.push({ spec: toSpecResult({ ok: true, ...content }) });
    }
    return readings;
  }

  /** The specification of a task as it lies there. */
  of(taskId: string): Znode | undefined {
    return this.#contents.get(taskId);
  }
}
