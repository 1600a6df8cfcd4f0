import type { TaskRequirements } from '@reeve/tasks';
import { FairQueue } from '../fairness/fair-queue.ts';
import type { Account } from '../fairness/pool.ts';
import type { WorkerLoad } from '../placement/worker-load.ts';
import type { PendingTask } from './pending-task.ts';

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
  readonly #tasks = new FairQueue(({ stage }) => stage === 'ready');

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
    for (const { time, notBefore } of this.tasks()) since = Math.min(since, Math.max(time, notBefore));
    return since;
  }

  /** The account of all its ready tasks, if they have the same fairness key. */
  get soleAccount(): Account | undefined {
    return this.#tasks.soleAccount;
  }

  /** Yields the ready tasks in arbitrary order. */
  tasks(): Iterable<PendingTask> {
    return this.#tasks.tasks();
  }

  add(task: PendingTask): void {
    task.stage = 'ready';
    this.ready += 1;
    this.#tasks.add(task);
  }

  /** Returns the next task to start. */
  peek(): PendingTask | undefined {
    return this.#tasks.peek();
  }

  /** Removes and returns the next task to start. It is `reserved`, unless the caller parks it. */
  take(): PendingTask | undefined {
    const first = this.peek();
    if (first === undefined) return undefined;
    this.drop(first);
    first.stage = 'reserved';
    return first;
  }

  /** Removes a task that is no longer ready. */
  drop(task: PendingTask): void {
    task.stage = 'away';
    this.ready -= 1;
    this.#tasks.remove(task);
  }
}
