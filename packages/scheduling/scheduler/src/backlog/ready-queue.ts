import type { TaskRequirements } from '@reeve/tasks';
import type { WorkerLoad } from '../placement/worker-load.ts';
import { NearlySortedQueue } from './nearly-sorted-queue.ts';
import { goesFirst, type PendingTask } from './pending-task.ts';

/** The ready tasks with identical worker requirements, in start order. */
export class ReadyQueue {
  readonly requirements: TaskRequirements;
  /** The eligible workers, whether or not they have free slots. Maintained by `WorkerLoads`. */
  workers: WorkerLoad[] = [];
  /** Whether its handler is paused. */
  isPaused = false;
  /** Number of known tasks with these requirements, ready or not. */
  members = 0;
  /** Number of ready tasks. */
  ready = 0;
  /** Number of tasks that are not due yet. */
  delayed = 0;
  /** Number of tasks blocked by a concurrency key. */
  parked = 0;
  readonly #tasks = new NearlySortedQueue<PendingTask>(goesFirst);

  constructor(requirements: TaskRequirements) {
    this.requirements = requirements;
  }

  /** Whether some worker will eventually take its tasks. */
  get isServed(): boolean {
    return !this.isPaused && this.workers.some(({ record }) => record.phase === 'accepting');
  }

  /** When the longest-waiting task became ready. Scans all tasks. */
  get readySince(): number {
    let since = Number.POSITIVE_INFINITY;
    for (const { stage, time, notBefore } of this.#tasks.items()) {
      if (stage === 'ready') since = Math.min(since, Math.max(time, notBefore));
    }
    return since;
  }

  /** Yields the ready tasks in arbitrary order. */
  *tasks(): Iterable<PendingTask> {
    for (const task of this.#tasks.items()) if (task.stage === 'ready') yield task;
  }

  add(task: PendingTask): void {
    task.stage = 'ready';
    this.ready += 1;
    this.#tasks.push(task);
  }

  /** Returns the next task to start. Drops entries that are no longer ready. */
  peek(): PendingTask | undefined {
    for (;;) {
      const first = this.#tasks.peek();
      if (first === undefined || first.stage === 'ready') return first;
      this.#tasks.pop();
    }
  }

  /** Removes and returns the next task to start. */
  take(): PendingTask | undefined {
    const first = this.peek();
    if (first === undefined) return undefined;
    this.#tasks.pop();
    this.ready -= 1;
    return first;
  }

  /** Marks a task as no longer ready. Its entry is removed lazily. */
  drop(task: PendingTask): void {
    task.stage = 'away';
    this.ready -= 1;
  }
}
