import { codeOf, type Logger, messageOf } from '@reeve/base';
import { setTimeout } from '@reeve/base/timers';
import type { WorkerStore } from '@reeve/task-store';
import { PROGRESS_TASKS_MAX, type Progress, type TaskId } from '@reeve/tasks';
import type { DownloadState } from '../values/journal-values.ts';

/** Minimum interval between two writes. */
const INTERVAL_MS = 1_000;
/** A task is handed back between two tries of its download, and stays listed for `keepMs` in case it returns. */
const BLOB_WAITS = { max: 1_000, keepMs: 10_000 };

interface ProgressWriterOptions {
  readonly store: WorkerStore;
  readonly logger: Logger;
}

/** Publishes the progress of all tasks of a worker in one znode, at most once a second. */
export class ProgressWriter {
  readonly #options: ProgressWriterOptions;
  /** In the order of their latest update. */
  readonly #tasks = new Map<TaskId, Progress>();
  /** The tasks that wait for a download, each with the time at which it leaves the list. */
  readonly #blobWaits = new Map<TaskId, number>();
  #state: 'unwritten' | 'written' | 'outdated' | 'stopped' = 'unwritten';
  #timer: NodeJS.Timeout | undefined;

  constructor(options: ProgressWriterOptions) {
    this.#options = options;
  }

  update(taskId: TaskId, progress: Progress): void {
    this.#tasks.delete(taskId);
    this.#tasks.set(taskId, progress);
    const [oldest] = this.#tasks.keys();
    if (this.#tasks.size > PROGRESS_TASKS_MAX && oldest !== undefined) this.#tasks.delete(oldest);
    this.#changed();
  }

  find(taskId: TaskId): Progress | undefined {
    return this.#tasks.get(taskId);
  }

  forget(taskId: TaskId): void {
    if (this.#tasks.delete(taskId)) this.#changed();
  }

  noteDownload(taskId: TaskId, state: DownloadState): void {
    const isWaiting = state === 'waiting';
    const wasWaiting = this.#blobWaits.delete(taskId);
    if (isWaiting) this.#blobWaits.set(taskId, Number.POSITIVE_INFINITY);
    if (isWaiting === wasWaiting) return;
    const [oldest] = this.#blobWaits.keys();
    if (this.#blobWaits.size > BLOB_WAITS.max && oldest !== undefined) this.#blobWaits.delete(oldest);
    this.#changed();
  }

  /** Call it when the task's assignment ends. */
  expireBlobWait(taskId: TaskId): void {
    if (this.#blobWaits.has(taskId)) this.#blobWaits.set(taskId, performance.now() + BLOB_WAITS.keepMs);
  }

  /** Replaces the record that another console may have written in the same session. */
  takeOver(): void {
    if (this.#state === 'unwritten') this.#changed();
  }

  stop(): void {
    this.#state = 'stopped';
    clearTimeout(this.#timer);
  }

  #changed(): void {
    if (this.#state === 'stopped') return;
    this.#state = 'outdated';
    if (this.#timer === undefined) void this.#write();
  }

  async #write(): Promise<void> {
    this.#state = 'written';
    // Set before the write, so that updates during it start no second one.
    this.#timer = setTimeout(() => this.#next(), INTERVAL_MS);
    for (const [taskId, until] of this.#blobWaits) if (until <= performance.now()) this.#blobWaits.delete(taskId);
    const waits = this.#blobWaits.size > 0 && { awaitingBlob: [...this.#blobWaits.keys()] };
    try {
      await this.#options.store.tellProgress({ tasks: Object.fromEntries(this.#tasks), ...waits });
    } catch (error) {
      const facts = { code: codeOf(error), reason: messageOf(error) };
      this.#options.logger.debug({ event: 'progress_not_told', ...facts }, 'cannot publish task progress; retrying');
      this.#changed();
    }
  }

  #next(): void {
    this.#timer = undefined;
    if (this.#state === 'outdated') void this.#write();
  }
}
