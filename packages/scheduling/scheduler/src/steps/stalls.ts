import type { TaskId } from '@reeve/tasks';
import type { PendingTask } from '../backlog/pending-task.ts';
import type { ReadyQueue } from '../backlog/ready-queue.ts';
import { precedes } from '../fairness/start-order.ts';
import { NONE } from '../gates/gate.ts';

/** What keeps a woken task from resuming: the workers or limits of its ready queue, or one of its keys. */
type Obstacle = ReadyQueue | string;

interface Stall {
  /** The task whose offer has lapsed. */
  first: PendingTask;
  readonly behind: Set<TaskId>;
}

/**
 * Remembers why offers have lapsed. Suspended tasks that would meet the same obstacle get no offer until it is gone.
 * Otherwise each task of a paused or busy queue would in turn keep room unused that other steps and tasks need.
 */
export class Stalls {
  readonly #stalls = new Map<Obstacle, Stall>();
  readonly #findReadyQueue: (task: PendingTask) => ReadyQueue | undefined;

  constructor(findReadyQueue: (task: PendingTask) => ReadyQueue | undefined) {
    this.#findReadyQueue = findReadyQueue;
  }

  /** Records that a task has not resumed in time. */
  add(task: PendingTask): void {
    const obstacle = this.#findObstacle(task);
    if (obstacle === undefined) return;
    const stall = this.#stalls.get(obstacle);
    if (stall === undefined) this.#stalls.set(obstacle, { first: task, behind: new Set() });
    else if (precedes(task, stall.first)) stall.first = task;
  }

  /** Returns whether a suspended task would stay behind a stalled one. If so, `takeReleased` returns it later. */
  holdBack(task: PendingTask): boolean {
    if (this.#stalls.size === 0) return false;
    const needed = task.keys.filter((key) => !task.keptKeys.includes(key));
    for (const obstacle of [this.#findReadyQueue(task), ...needed]) {
      const stall = obstacle && this.#stalls.get(obstacle);
      if (!stall || stall.first.priority < task.priority) continue;
      stall.behind.add(task.taskId);
      return true;
    }
    return false;
  }

  /** Whether `takeReleased` has a stall to end. */
  get hasEnded(): boolean {
    for (const [obstacle, { first }] of this.#stalls) if (this.#findObstacle(first) !== obstacle) return true;
    return false;
  }

  takeReleased(): readonly TaskId[] {
    if (this.#stalls.size === 0) return NONE;
    const ended = [...this.#stalls].filter(([obstacle, { first }]) => this.#findObstacle(first) !== obstacle);
    for (const [obstacle] of ended) this.#stalls.delete(obstacle);
    return ended.flatMap(([, { behind }]) => [...behind]);
  }

  #findObstacle(task: PendingTask): Obstacle | undefined {
    if (task.stage === 'parked') return task.line?.key;
    return task.stage === 'ready' ? this.#findReadyQueue(task) : undefined;
  }
}
