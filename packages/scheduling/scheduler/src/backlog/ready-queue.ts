import type { TaskRequirements } from '@reeve/tasks';
import { FairQueue } from '../fairness/fair-queue.ts';
import type { Account } from '../fairness/pool.ts';
import type { WorkerGroup } from '../placement/worker-group.ts';
import type { WorkerLoad } from '../placement/worker-load.ts';
import type { PendingTask } from './pending-task.ts';

/** Task counts over all ready queues. `served` counts the ready tasks that some worker is eligible for. */
export type BacklogTotals = Record<'ready' | 'delayed' | 'parked' | 'served', number>;

interface Owner {
  readonly totals: BacklogTotals;
  readonly awake: Set<ReadyQueue>;
}

/** The ready tasks with identical worker requirements, in start order. */
export class ReadyQueue {
  readonly requirements: TaskRequirements;
  /** The eligible workers, whether or not they have free slots. Maintained by `WorkerLoads`. */
  readonly groups: WorkerGroup[] = [];
  /** Number of known tasks with these requirements, ready or not. */
  members = 0;
  /** Number of tasks that are not due yet. */
  delayed = 0;
  /** Number of tasks blocked by a key. */
  parked = 0;
  /** Whether its tasks have to be read again if their handler turns out to be a batch handler. */
  needsSpecsToBundle = false;
  readonly #tasks = new FairQueue(({ stage }) => stage === 'ready');
  readonly #owner: Owner;
  #hasWorkers = false;

  constructor(requirements: TaskRequirements, owner: Owner) {
    this.requirements = requirements;
    this.#owner = owner;
  }

  /** Number of ready tasks. */
  get ready(): number {
    return this.#tasks.size;
  }

  /** Lists the eligible workers, which takes O(n). */
  get workers(): readonly WorkerLoad[] {
    const workers: WorkerLoad[] = [];
    for (const { members } of this.groups) for (const load of members) workers.push(load);
    return workers;
  }

  /** Whether an eligible worker accepts tasks. */
  get isServed(): boolean {
    return this.groups.some(({ accepting }) => accepting > 0);
  }

  /** Whether its tasks need resources, and every eligible worker has a task that holds some while it waits for another. */
  get mayWaitForParents(): boolean {
    if (this.requirements.needs === undefined) return false;
    for (const { members } of this.groups) {
      for (const { record } of members) if (record.hasBlockedHolder !== true) return false;
    }
    return true;
  }

  /** When the longest-waiting task became ready. Scans all tasks. */
  get readySince(): number {
    let since = Number.POSITIVE_INFINITY;
    for (const { readySince } of this.tasks()) since = Math.min(since, readySince);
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

  /** Has the next plan visit it. */
  wake(): void {
    this.#owner.awake.add(this);
  }

  /** Call when one of its groups has gained its first worker or lost its last. */
  workersChanged(): void {
    const hasWorkers = this.groups.some(({ members }) => members.size > 0);
    if (hasWorkers !== this.#hasWorkers) this.#owner.totals.served += hasWorkers ? this.ready : -this.ready;
    this.#hasWorkers = hasWorkers;
  }

  /** Counts a task with these requirements that waits elsewhere. */
  count(stage: 'delayed' | 'parked', change: 1 | -1): void {
    this[stage] += change;
    this.#owner.totals[stage] += change;
  }

  add(task: PendingTask): void {
    task.stage = 'ready';
    this.#tasks.add(task);
    this.#countReady(1);
    this.wake();
  }

  /** Returns the next task to start. */
  peek(): PendingTask | undefined {
    return this.#tasks.peek();
  }

  /** Removes and returns the next task to start. It is `reserved`, unless the caller parks it. */
  take(): PendingTask | undefined {
    const first = this.peek();
    if (first === undefined) return undefined;
    first.stage = 'reserved';
    this.#tasks.remove(first);
    this.#countReady(-1);
    return first;
  }

  /** Removes a task that is no longer ready. It may have held back other tasks. */
  drop(task: PendingTask): void {
    task.stage = 'away';
    this.#tasks.remove(task);
    this.#countReady(-1);
    this.wake();
  }

  #countReady(change: 1 | -1): void {
    const { totals } = this.#owner;
    totals.ready += change;
    if (this.#hasWorkers) totals.served += change;
  }
}
