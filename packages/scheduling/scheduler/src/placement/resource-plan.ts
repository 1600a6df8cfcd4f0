import { ResourceBudget, type Resources, type TaskId } from '@reeve/tasks';
import type { PendingTask } from '../backlog/pending-task.ts';
import type { ReadyQueue } from '../backlog/ready-queue.ts';
import type { WorkerLoad } from './worker-load.ts';

/** A task that has found no free resources for this long reserves them on one worker. */
const RESERVE_AFTER_MS = 30_000;

/** The first task of a ready queue that found no worker, and since when. */
interface Wait {
  readonly task: PendingTask;
  readonly since: number;
}

/**
 * The resources that tasks hold on each worker. They are summed from the assignments whenever a plan needs them, so a new
 * primary needs no stored state and no counter can drift.
 */
export class ResourceLedger {
  readonly #pendingOf: (taskId: TaskId) => PendingTask | undefined;
  /** Tasks with resources whose assignment write may still be in flight. */
  readonly #inFlight = new Set<PendingTask>();
  readonly #waits = new WeakMap<ReadyQueue, Wait>();

  constructor(pendingOf: (taskId: TaskId) => PendingTask | undefined) {
    this.#pendingOf = pendingOf;
  }

  /** Lists the needs of a worker's tasks. Undefined while the spec of one of them, from an earlier term, is unread. */
  listNeeds(load: WorkerLoad): readonly Resources[] | undefined {
    const tasks = [...load.worker.tasks].map((taskId) => this.#pendingOf(taskId));
    for (const task of this.#inFlight) {
      if (task.reservedFor === undefined) this.#inFlight.delete(task);
      else if (task.reservedFor === load) tasks.push(task);
    }
    if (tasks.some((task) => task?.requirements === undefined && task?.isUnlimited !== true)) return undefined;
    return tasks
      .map((task) => (task?.isPassenger ? undefined : task?.requirements?.needs))
      .filter((needs) => needs !== undefined);
  }

  /** Call when a task has been planned for a worker. */
  add(task: PendingTask): void {
    this.#inFlight.add(task);
  }

  /** Records that the first task of a ready queue found no worker. Returns since when the queue has not advanced. */
  markBlocked(readyQueue: ReadyQueue, task: PendingTask, now: number): number {
    const wait = this.isBlocked(readyQueue) ? (this.#waits.get(readyQueue) as Wait) : { task, since: now };
    this.#waits.set(readyQueue, wait);
    return wait.since;
  }

  /** Whether a task of this ready queue has found no worker, and still waits. */
  isBlocked(readyQueue: ReadyQueue): boolean {
    return this.#waits.get(readyQueue)?.task.stage === 'ready';
  }
}

/** Places the tasks that need resources during one plan, which visits them in start order. */
export class ResourcePlan {
  readonly #ledger: ResourceLedger;
  readonly #now: number;
  #budgets: Map<WorkerLoad, ResourceBudget | undefined> | undefined;
  #reserved: Set<WorkerLoad> | undefined;

  constructor(ledger: ResourceLedger, now: number) {
    this.#ledger = ledger;
    this.#now = now;
  }

  /** Returns the worker with a free slot that the needs fit most tightly, which keeps room for large tasks elsewhere. */
  pick({ workers }: ReadyQueue, needs: Resources): WorkerLoad | undefined {
    const hasRoom = (load: WorkerLoad) => load.room('never') > 0 && this.#budget(load)?.fits(needs) === true;
    return findLeast(workers.filter(hasRoom), (load) => this.#ratios(load, needs).reduce((sum, one) => sum + one, 0));
  }

  take(task: PendingTask, load: WorkerLoad, needs: Resources): void {
    this.#budget(load)?.take(needs);
    this.#ledger.add(task);
  }

  /** Lists the needed resources of which a worker has too little left. */
  listLacking(load: WorkerLoad, needs: Resources): readonly string[] {
    const budget = this.#budget(load);
    return Object.entries(needs).flatMap(([name, amount]) => (budget?.fits({ [name]: amount }) === true ? [] : [name]));
  }

  /** Handles a task for which `pick` found no worker. Returns the prefetching workers on which it lacks only a slot. */
  block(readyQueue: ReadyQueue, task: PendingTask): readonly WorkerLoad[] {
    const { workers, requirements } = readyQueue;
    const { needs = {} } = requirements;
    const fitting = workers.filter((load) => load.prefetch > 0 && this.#budget(load)?.fits(needs) === true);
    const waitedMs = this.#now - this.#ledger.markBlocked(readyQueue, task, this.#now);
    if (waitedMs >= RESERVE_AFTER_MS) this.#reserve(workers, needs);
    return fitting;
  }

  /** Sets the needs aside on the worker that lacks least. Later tasks get only what is left, so it drains until they fit. */
  #reserve(workers: readonly WorkerLoad[], needs: Resources): void {
    // One reservation per pool of workers, or many kinds of large tasks would keep all of them idle.
    if (workers.some((load) => this.#reserved?.has(load))) return;
    // A task that holds resources while it waits for another would deadlock with a reservation that keeps that one out.
    const open = workers.filter(({ record }) => record.phase === 'accepting' && record.hasBlockedHolder !== true);
    const load = findLeast(open, (one) => -Math.min(...this.#ratios(one, needs)));
    if (load === undefined) return;
    this.#budget(load)?.take(needs);
    this.#reserved = (this.#reserved ?? new Set<WorkerLoad>()).add(load);
  }

  /** How many times each needed amount is free. */
  #ratios(load: WorkerLoad, needs: Resources): readonly number[] {
    const budget = this.#budget(load);
    return Object.entries(needs).map(([name, amount]) => (budget?.free(name) ?? 0) / amount);
  }

  #budget(load: WorkerLoad): ResourceBudget | undefined {
    this.#budgets ??= new Map();
    if (!this.#budgets.has(load)) {
      const held = this.#ledger.listNeeds(load);
      this.#budgets.set(load, held && new ResourceBudget(load.record, held));
    }
    return this.#budgets.get(load);
  }
}

/** Ties go to the worker that has waited longest for a task. */
function findLeast(loads: readonly WorkerLoad[], score: (load: WorkerLoad) => number): WorkerLoad | undefined {
  let best: { readonly load: WorkerLoad; readonly score: number } | undefined;
  for (const load of loads) {
    const own = score(load);
    const isBetter =
      best === undefined || own < best.score || (own === best.score && load.lastGiven < best.load.lastGiven);
    if (isBetter) best = { load, score: own };
  }
  return best?.load;
}
