import { IndexedHeap } from '@reeve/base';
import { NearlySortedQueue } from '../backlog/nearly-sorted-queue.ts';
import { goesFirst, type PendingTask } from '../backlog/pending-task.ts';
import type { Account, StandingFollower, Tenant } from './pool.ts';
import type { Standing } from './standing.ts';
import { type Contender, startsBefore } from './start-order.ts';

/** The tasks of one tenant in a `FairQueue`. */
class Lane implements Contender, StandingFollower {
  readonly tenant: Tenant;
  readonly tasks = new NearlySortedQueue<PendingTask>(goesFirst);
  /** Number of tasks, without stale entries. */
  count = 0;
  head: PendingTask;
  standing: Standing;
  heapIndex = 0;
  /** Set while it competes with other lanes. */
  #heap: IndexedHeap<Lane> | undefined = undefined;

  constructor(tenant: Tenant, head: PendingTask) {
    this.tenant = tenant;
    this.head = head;
    this.standing = tenant.account.standing;
  }

  join(heap: IndexedHeap<Lane>): void {
    const { account } = this.tenant;
    account.follow(this);
    this.standing = account.standing;
    this.#heap = heap;
    heap.push(this);
  }

  leave(): void {
    this.tenant.account.followers?.delete(this);
    this.#heap?.remove(this);
    this.#heap = undefined;
  }

  standingChanged(): void {
    this.standing = this.tenant.account.standing;
    this.#heap?.reorder(this);
  }

  headChanged(): void {
    this.head = this.tasks.peek() as PendingTask;
    this.#heap?.reorder(this);
  }
}

/** Several lanes. A lane on its own needs no order, so it does not follow the changes of its account. */
interface Contest {
  readonly lanes: Map<Tenant, Lane>;
  readonly heap: IndexedHeap<Lane>;
}

/** Waiting tasks of one queue in start order, with a lane for each tenant. All operations take O(log n). */
export class FairQueue {
  /** Number of tasks. */
  size = 0;
  readonly #isCurrent: (task: PendingTask) => boolean;
  #only: Lane | undefined = undefined;
  #contest: Contest | undefined = undefined;

  /** @param isCurrent whether a task that was added is still here. It must turn false for each task that is removed. */
  constructor(isCurrent: (task: PendingTask) => boolean) {
    this.#isCurrent = isCurrent;
  }

  /** The account of all its tasks, if they have the same one. */
  get soleAccount(): Account | undefined {
    return this.#only?.tenant.account;
  }

  /** Yields the tasks in arbitrary order. */
  *tasks(): Iterable<PendingTask> {
    const lanes = this.#only === undefined ? (this.#contest?.lanes.values() ?? []) : [this.#only];
    for (const lane of lanes) for (const task of lane.tasks.items()) if (this.#isCurrent(task)) yield task;
  }

  add(task: PendingTask): void {
    const tenant = task.tenant as Tenant;
    const lane = this.#find(tenant) ?? this.#open(new Lane(tenant, task));
    lane.tasks.push(task);
    lane.count += 1;
    this.size += 1;
    tenant.addWaiting(1);
    if (lane.tasks.peek() !== lane.head) lane.headChanged();
  }

  /** Returns the next task to start. */
  peek(): PendingTask | undefined {
    for (;;) {
      const lane = this.#only ?? this.#contest?.heap.peek();
      if (lane === undefined || this.#isCurrent(lane.head)) return lane?.head;
      lane.tasks.pop();
      lane.headChanged();
    }
  }

  /** Removes a task. Unless it is the first of its lane, its entry is dropped when it gets there. */
  remove(task: PendingTask): void {
    const lane = this.#find(task.tenant as Tenant) as Lane;
    lane.count -= 1;
    this.size -= 1;
    lane.tenant.addWaiting(-1);
    if (lane.count === 0) return this.#close(lane);
    if (lane.head !== task) return;
    lane.tasks.pop();
    lane.headChanged();
  }

  #find(tenant: Tenant): Lane | undefined {
    return this.#only?.tenant === tenant ? this.#only : this.#contest?.lanes.get(tenant);
  }

  #open(lane: Lane): Lane {
    if (this.#only === undefined && this.#contest === undefined) {
      this.#only = lane;
      return lane;
    }
    this.#contest ??= { lanes: new Map(), heap: new IndexedHeap<Lane>(startsBefore) };
    for (const joining of this.#only === undefined ? [lane] : [this.#only, lane]) {
      this.#contest.lanes.set(joining.tenant, joining);
      joining.join(this.#contest.heap);
    }
    this.#only = undefined;
    return lane;
  }

  #close(lane: Lane): void {
    const contest = this.#contest;
    this.#only = undefined;
    if (contest === undefined) return;
    contest.lanes.delete(lane.tenant);
    lane.leave();
    if (contest.lanes.size > 1) return;
    this.#only = contest.heap.peek();
    this.#only?.leave();
    this.#contest = undefined;
  }
}
