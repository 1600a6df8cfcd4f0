import type { WatchedEvent, Znode } from '@reeve/client';
import type { PendingTask, TaskRecords } from '@reeve/scheduler';
import type { Layout, RecordResult, TaskSpec } from '@reeve/tasks';
import { toSpecResult } from '../reads/read-records.ts';

/** The cache size. For larger bursts, one batched read is cheaper. */
const SIZE_MAX = 16;

interface Entry {
  readonly content: Znode;
  /** Decoded on first use. */
  spec: RecordResult<TaskSpec> | undefined;
}

/** Caches specs delivered in watch events. At low load this saves the primary one read, and the worker another. */
export class SpecCache {
  readonly #folder: string;
  readonly #contents = new Map<string, Entry>();

  constructor(layout: Layout) {
    this.#folder = `${layout.tasks}/`;
  }

  /** Applies a watch event. An event without content invalidates the cached spec. */
  apply({ path, content }: Pick<WatchedEvent, 'path' | 'content'>): void {
    if ((content === undefined && this.#contents.size === 0) || !path.startsWith(this.#folder)) return;
    const taskId = path.slice(path.lastIndexOf('/') + 1);
    this.#contents.delete(taskId);
    if (content === undefined) return;
    this.#contents.set(taskId, { content, spec: undefined });
    if (this.#contents.size <= SIZE_MAX) return;
    const [oldest = ''] = this.#contents.keys();
    this.#contents.delete(oldest);
  }

  /** Clears the cache, because events may be missed from now on. */
  forget(): void {
    this.#contents.clear();
  }

  /** Returns the records of these tasks, or undefined if any of them must be read. */
  getRecords(tasks: readonly PendingTask[]): readonly TaskRecords[] | undefined {
    if (tasks.length > this.#contents.size) return undefined;
    const records: TaskRecords[] = [];
    for (const { taskId, requirements, retryUnread } of tasks) {
      const entry = this.#contents.get(taskId);
      if (entry === undefined || requirements !== undefined || retryUnread) return undefined;
      records.push({ spec: decode(entry) });
    }
    return records;
  }

  /** Returns the cached znode of a task, if it holds a valid spec. */
  of(taskId: string): Znode | undefined {
    const entry = this.#contents.get(taskId);
    return entry !== undefined && decode(entry).kind === 'found' ? entry.content : undefined;
  }
}

function decode(entry: Entry): RecordResult<TaskSpec> {
  entry.spec ??= toSpecResult({ ok: true, ...entry.content });
  return entry.spec;
}
