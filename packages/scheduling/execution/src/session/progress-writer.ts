import { codeOf, type Logger, measureJson, messageOf } from '@reeve/base';
import { setTimeout } from '@reeve/base/timers';
import type { WorkerStore } from '@reeve/task-store';
import { PROGRESS_TASKS_MAX, type Progress, type ProgressRecord, type RunningStep, type TaskId } from '@reeve/tasks';

/** Minimum interval between two writes. */
const INTERVAL_MS = 1_000;
const STEPS_BYTES_MAX = 128 * 1024;

interface ProgressWriterOptions {
  readonly store: WorkerStore;
  readonly logger: Logger;
}

/** Publishes the progress of all tasks of a worker in one znode, at most once a second. */
export class ProgressWriter {
  readonly #options: ProgressWriterOptions;
  /** In the order of their latest update. */
  readonly #tasks = new Map<TaskId, Progress>();
  /** The tasks whose steps have been running longest come first. */
  readonly #steps = new Map<TaskId, readonly RunningStep[]>();
  #state: 'written' | 'outdated' | 'stopped' = 'written';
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

  updateSteps(taskId: TaskId, steps: readonly RunningStep[]): void {
    if (steps.length > 0) this.#steps.set(taskId, steps);
    else if (!this.#steps.delete(taskId)) return;
    this.#changed();
  }

  find(taskId: TaskId): Progress | undefined {
    return this.#tasks.get(taskId);
  }

  forget(taskId: TaskId): void {
    this.updateSteps(taskId, []);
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
    // Set before the write, so that updates during it start no second one.
    this.#timer = setTimeout(() => this.#next(), INTERVAL_MS);
    try {
      await this.#options.store.tellProgress(this.#toRecord());
    } catch (error) {
      const facts = { code: codeOf(error), reason: messageOf(error) };
      this.#options.logger.debug({ event: 'progress_not_told', ...facts }, 'cannot publish task progress; retrying');
      this.#changed();
    }
  }

  #toRecord(): ProgressRecord {
    let bytes = 0;
    const steps = [...this.#steps].filter((entry) => {
      bytes += measureJson(entry);
      return bytes <= STEPS_BYTES_MAX;
    });
    return { tasks: Object.fromEntries(this.#tasks), ...(steps.length > 0 && { steps: Object.fromEntries(steps) }) };
  }

  #next(): void {
    this.#timer = undefined;
    if (this.#state === 'outdated') void this.#write();
  }
}
