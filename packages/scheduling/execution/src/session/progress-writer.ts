import { codeOf, type Logger, messageOf } from '@reeve/base';
import { setTimeout } from '@reeve/base/timers';
import type { WorkerStore } from '@reeve/task-store';
import { PROGRESS_TASKS_MAX, type Progress, type TaskId } from '@reeve/tasks';

/** The pause between two writes, milliseconds. */
const PAUSE_MS = 1_000;

/** What a writer of progress is made of. */
interface ProgressWriterParts {
  readonly store: WorkerStore;
  readonly logger: Logger;
}

/** Shows how far the tasks of a worker are: all of them in one znode, written at most once a second. */
export class ProgressWriter {
  readonly #parts: ProgressWriterParts;
  /** Those that said something last stand last. */
  readonly #tasks = new Map<TaskId, Progress>();
  #state: 'written' | 'outdated' | 'stopped' = 'written';
  #timer: NodeJS.Timeout | undefined;

  constructor(parts: ProgressWriterParts) {
    this.#parts = parts;
  }

  tell(taskId: TaskId, progress: Progress): void {
    this.#tasks.delete(taskId);
    this.#tasks.set(taskId, progress);
    const [oldest] = this.#tasks.keys();
    if (this.#tasks.size > PROGRESS_TASKS_MAX && oldest !== undefined) this.#tasks.delete(oldest);
    this.#changed();
  }

  /** The task has ended here. */
  forget(taskId: TaskId): void {
    if (this.#tasks.delete(taskId)) this.#changed();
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
    // Set before the write, so that none begins meanwhile.
    this.#timer = setTimeout(() => this.#next(), PAUSE_MS);
    try {
      await this.#parts.store.tellProgress({ tasks: Object.fromEntries(this.#tasks) });
    } catch (error) {
      const facts = { code: codeOf(error), reason: messageOf(error) };
      this.#parts.logger.debug({ event: 'progress_not_told', ...facts }, 'cannot show the progress of tasks; retrying');
      this.#changed();
    }
  }

  #next(): void {
    this.#timer = undefined;
    if (this.#state === 'outdated') void this.#write();
  }
}
