import { findWeight, type TaskSpec, type Weights } from '@reeve/tasks';
import type { PendingTask } from '../backlog/pending-task.ts';
import type { ReadyQueue } from '../backlog/ready-queue.ts';
import type { TaskView } from '../cluster/task-view.ts';
import type { WorkerLoads } from '../placement/worker-loads.ts';
import { Account, namePools, Pool, Tenant } from './pool.ts';

const NO_POOLS: ReadonlySet<Pool> = new Set();

/**
 * Tracks how many slots each fairness key holds, which orders the waiting tasks. Keys are compared within a pool, so
 * that tasks on unrelated workers do not count against them. Nothing is stored: a new primary counts the assigned tasks
 * as it reads them. Until a task has a fairness key, all tasks have the same standing.
 */
export class FairShares {
  /** By queue, then by key. */
  readonly #tenants = new Map<string, Map<string | undefined, Tenant>>();
  #pools = new Map<string, Pool>();
  #poolNames: ReadonlyMap<string, string> = new Map();
  #weights: Weights = new Map();
  #hasSeenKeys = false;
  #workersVersion = -1;

  *tenants(): Iterable<Tenant> {
    for (const tenants of this.#tenants.values()) yield* tenants.values();
  }

  setWeights(weights: Weights): void {
    if (haveSameEntries(weights, this.#weights)) return;
    this.#weights = weights;
    this.#reopenAccounts();
  }

  /** Brings the pools up to date for a plan. */
  prepare(loads: WorkerLoads): void {
    if (!this.#hasSeenKeys) return;
    if (loads.version !== this.#workersVersion) this.#regroup(loads);
    const slots = new Map<Pool | undefined, number>();
    for (const { record } of loads.all()) {
      const pool = this.#pools.get(this.#poolName(record.queues[0] ?? ''));
      if (record.phase === 'accepting') slots.set(pool, (slots.get(pool) ?? 0) + record.slots);
    }
    for (const [pool, count] of slots) pool?.resize(count);
  }

  /** Returns the pools in which several fairness keys have ready tasks. */
  findContested(readyQueues: readonly ReadyQueue[]): ReadonlySet<Pool> {
    if (!this.#hasSeenKeys) return NO_POOLS;
    const contested = new Set<Pool>();
    const accounts = new Map<Pool, Account>();
    for (const readyQueue of readyQueues) {
      const account = readyQueue.peek()?.tenant?.account;
      if (account === undefined) continue;
      if (readyQueue.soleAccount !== (accounts.get(account.pool) ?? account)) contested.add(account.pool);
      accounts.set(account.pool, account);
    }
    return contested;
  }

  /** Adds a task whose spec was read to its tenant. */
  enrol(task: PendingTask, { queue, fairnessKey: key }: TaskSpec): void {
    const tenant = this.#tenants.get(queue)?.get(key) ?? this.#addTenant(queue, key);
    tenant.members += 1;
    task.tenant = tenant;
    if (key === undefined || this.#hasSeenKeys) return;
    this.#hasSeenKeys = true;
    this.#reopenAccounts();
  }

  /** Removes a task that has left the backlog for good. */
  forget(task: PendingTask): void {
    const { tenant } = task;
    if (tenant === undefined) return;
    this.#count(task, 'free');
    task.tenant = undefined;
    tenant.members -= 1;
    if (tenant.members === 0) this.#removeTenant(tenant);
  }

  /** Records that a task was given to a worker. This may reorder its ready queue, so take the task out first. */
  serve(task: PendingTask): void {
    this.#count(task, 'taken');
    const { account } = task.tenant as Tenant;
    if (this.#hasSeenKeys) account.pool.serve(account);
  }

  /** Updates the counts after a task or its reservation changed. */
  update({ phase, pending }: TaskView): void {
    if (pending !== undefined)
      this.#count(pending, phase === 'assigned' || pending.stage === 'reserved' ? 'taken' : 'free');
  }

  /**
   * Records whether a task is reserved or assigned. Workflows and parents do not count, because they give up their slot
   * while they wait. Otherwise enough waiting parents would starve their own children.
   */
  #count(task: PendingTask, state: 'taken' | 'free'): void {
    const { tenant } = task;
    const holdsSlot = state === 'taken' && !task.isParent && task.requirements?.prefetch !== 'no_slot';
    if (tenant === undefined || holdsSlot === task.holdsSlot) return;
    task.setSlot(holdsSlot ? 'taken' : 'free');
    const change = holdsSlot ? 1 : -1;
    tenant.assigned += change;
    if (this.#hasSeenKeys) tenant.account.pool.addAssigned(tenant.account, change);
  }

  /** Stops counting a task that has submitted a child. */
  markParent(task: PendingTask | undefined): void {
    if (task === undefined || task.isParent) return;
    task.markParent();
    this.#count(task, 'free');
  }

  #addTenant(queue: string, key: string | undefined): Tenant {
    const tenants = this.#tenants.get(queue) ?? new Map<string | undefined, Tenant>();
    const tenant = new Tenant(queue, key, this.#openAccount(queue, key));
    this.#tenants.set(queue, tenants.set(key, tenant));
    return tenant;
  }

  #removeTenant({ queue, key, account }: Tenant): void {
    const tenants = this.#tenants.get(queue);
    tenants?.delete(key);
    if (tenants?.size === 0) this.#tenants.delete(queue);
    account.members -= 1;
    if (account.members === 0) account.pool.accounts.delete(key);
    if (account.pool.accounts.size === 0) this.#pools.delete(this.#poolName(queue));
  }

  #openAccount(queue: string, key: string | undefined): Account {
    const pool = this.#pools.get(this.#poolName(queue)) ?? new Pool();
    this.#pools.set(this.#poolName(queue), pool);
    const account = pool.accounts.get(key) ?? new Account(pool, findWeight(key, this.#weights));
    pool.accounts.set(key, account);
    account.members += 1;
    return account;
  }

  /** Without fairness keys, all queues form one pool, and tasks are ordered by priority and age alone. */
  #poolName(queue: string): string {
    return this.#hasSeenKeys ? (this.#poolNames.get(queue) ?? queue) : '';
  }

  #regroup(loads: WorkerLoads): void {
    this.#workersVersion = loads.version;
    const poolNames = namePools(loads.all());
    if (haveSameEntries(poolNames, this.#poolNames)) return;
    this.#poolNames = poolNames;
    this.#reopenAccounts();
  }

  /** Moves every tenant to a new account with the current pool and weight. The turns start again. */
  #reopenAccounts(): void {
    const followers = [...this.#pools.values()]
      .flatMap(({ accounts }) => [...accounts.values()])
      .flatMap((account) => [...(account.followers ?? [])]);
    this.#pools = new Map();
    for (const tenant of this.tenants()) {
      const account = this.#openAccount(tenant.queue, tenant.key);
      tenant.account = account;
      account.pool.addWaiting(account, tenant.waiting);
      if (this.#hasSeenKeys) account.pool.addAssigned(account, tenant.assigned);
    }
    for (const follower of followers) {
      follower.tenant.account.follow(follower);
      follower.standingChanged();
    }
  }
}

function haveSameEntries<T>(a: ReadonlyMap<string, T>, b: ReadonlyMap<string, T>): boolean {
  return a.size === b.size && [...a].every(([name, value]) => b.get(name) === value);
}
