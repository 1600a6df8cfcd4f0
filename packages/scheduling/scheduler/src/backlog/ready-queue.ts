import type { TaskRequirements } from '@reeve/tasks';
import type { WorkerLoad } from '../placement/worker-load.ts';
import { NearlySortedQueue } from './nearly-sorted-queue.ts';
import { goesFirst, type PendingTask } from './pending-task.ts';

/** All ready tasks with the same requirements, in the order in which they are to start: all suit the same workers. */
export class ReadyQueue {
  readonly requirements: TaskRequirements;
  /** The workers that may take from it, full or not; kept by `WorkerLoads`. */
  workers: WorkerLoad[] = [];
  /** Whether nobody is to be given its tasks, as their handler is paused. */
  isPaused = false;
  /** How many tasks are known to have these requirements, ready or not. */
  members = 0;
  /** How many of its tasks are ready. */
  ready = 0;
  /** How many of its tasks may not start yet. */
  delayed = 0;
  /** How many of its tasks wait for a place under a key. */
  parked = 0;
  readonly #tasks = new NearlySortedQueue<PendingTask>(goesFirst);

  constructor(requirements: TaskRequirements) {
    this.requirements = requirements;
  }

  /** Whether some worker takes its tasks, sooner or later. */
  get isServed(): boolean {
    return !this.isPaused && this.workers.some(({ record }) => record.phase === 'accepting');
  }

  /** Since when the one could start that has waited longest, milliseconds since the epoch. Looks at all of them. */
  get readySince(): number {
    let since = Number.POSITIVE_INFINITY;
    for (const { stage, time, notBefore } of this.#tasks.items()) {
      if (stage === 'ready') since = Math.min(since, Math.max(time, notBefore));
    }
    return since;
  }

  add(task: PendingTask): void {
    task.stage = 'ready';
    this.ready += 1;
    this.#tasks.push(task);
  }

  /** The task that starts next. Those that stopped being ready in the meantime fall out here. */
  peek(): PendingTask | undefined {
    for (;;) {
      const first = this.#tasks.peek();
      if (first === undefined || first.stage === 'ready') return first;
      this.#tasks.pop();
    }
  }

  /** Takes the task that starts next. */
  take(): PendingTask | undefined {
    const first = this.peek();
    if (first === undefined) return undefined;
    this.#tasks.pop();
    this.ready -= 1;
    return first;
  }

  /** A ready task is no longer to start; its place in the order is given up later. */
  drop(task: PendingTask): void {
    task.stage = 'away';
    this.ready -= 1;
  }
}
