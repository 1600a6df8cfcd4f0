import { findWeight, type TaskRequirements, type TaskSpec, type Weights } from '@reeve/tasks';
import type { PendingTask } from '../backlog/pending-task.ts';
import type { TaskView } from '../cluster/task-view.ts';
import { RateMeter } from '../placement/rate-meter.ts';
import type { WorkerLoads } from '../placement/worker-loads.ts';
import { Account, namePools, Pool, Tenant } from './pool.ts';
import { compareUsage, type QueueUsage, UNUSED } from './queue-usage.ts';

/**
 * Tracks how many slots each fairness key holds in each queue, which orders the waiting tasks. Keys are compared within a
 * pool, so that tasks on unrelated workers do not count against them. Nothing is stored: a new primary counts the assigned
 * tasks as it reads them. Until a task has a fairness key, all tasks have the same standing.
 */
export class FairShares {
  /** By queue, then by key. */
  readonly #tenants = new Map<string, Map<string | undefined, Tenant>>();
  /** The pool of each queue that has workers. Any other queue is a pool of its own. */
  #pools = new Map<string, Pool>();
  /** Without fairness keys, all queues form this pool. */
  readonly #keyless = new Pool();
  /** The usage of each ready queue. */
  readonly #usages = new WeakMap<TaskRequirements, QueueUsage>();
  #starts = 0;
  #weights: Weights = new Map();
  #hasSeenKeys = false;
  #workersVersion = -1;
  /** The slots that were freed since the last plan. Events carry no time, so the next plan charges for them. */
  #freed: { readonly tenant: Tenant; readonly since: number }[] = [];
  /** The time of the last plan; 0 until a task has a fairness key. */
  #now = 0;

  *tenants(): Iterable<Tenant> {
    for (const tenants of this.#tenants.values()) yield* tenants.values();
  }

  setWeights(weights: Weights): void {
    if (haveSameEntries(weights, this.#weights)) return;
    this.#weights = weights;
    this.#reopenAccounts();
  }

  /** Brings the pools and turns up to date for a plan. */
  prepare(loads: WorkerLoads, now: number): void {
    if (!this.#hasSeenKeys) return;
    this.#now = now;
    if (loads.version !== this.#workersVersion) this.#regroup(loads);
    for (const { tenant, since } of this.#freed) tenant.account.pool.charge(tenant.account, Math.max(0, now - since));
    this.#freed = [];
  }

  /** Adds a task whose spec was read to its tenant. */
  enrol(task: PendingTask, { queue, fairnessKey: key }: Pick<TaskSpec, 'queue' | 'fairnessKey'>): void {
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

  dropIfEmpty(queue: string): void {
    if (this.#tenants.get(queue)?.size === 0) this.#tenants.delete(queue);
  }

  /** Records that a task was given to a worker. This may reorder its ready queue, so take the task out first. */
  serve(task: PendingTask): void {
    this.#count(task, 'taken');
    const tenant = task.tenant as Tenant;
    this.#starts += 1;
    tenant.servedAs = this.#starts;
    tenant.lastQueuedAt = task.queuedAt;
    (task.slotUsage ?? this.#ensureUsage(task)).servedAs = this.#starts;
    if (this.#hasSeenKeys) tenant.account.pool.serve(tenant.account);
  }

  /** Returns the usage that ranks the first task of a queue against other queues. */
  readonly findUsage = (head: PendingTask): QueueUsage => {
    // Queues get a key by age. Otherwise a queue with few running tasks would always take it from a busy one.
    if (head.line?.spansQueues) return UNUSED;
    const tenant = head.tenant as Tenant;
    if (head.queuedAt >= tenant.lastQueuedAt) return tenant;
    // Later tasks have passed it, because they need other workers or limits. They could use up the queue's share for ever.
    const own = this.#ensureUsage(head);
    return compareUsage(own, tenant) < 0 ? own : tenant;
  };

  /** Returns how many attempts of this task's tenant end per second. */
  measureRate({ tenant }: PendingTask, now: number): number {
    if (tenant === undefined) return 0;
    tenant.ended ??= new RateMeter();
    return tenant.ended.recentPerSecond(now);
  }

  countEnded(task: PendingTask | undefined, now: number): void {
    task?.tenant?.ended?.add(now, 1);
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
    const { tenant, slotSince: since } = task;
    const holdsSlot =
      state === 'taken' && !task.isParent && !task.isPassenger && task.requirements?.prefetch !== 'no_slot';
    if (tenant === undefined || holdsSlot === (since !== undefined)) return;
    task.slotSince = holdsSlot ? this.#now : undefined;
    if (since !== undefined && since > 0) this.#freed.push({ tenant, since });
    const change = holdsSlot ? 1 : -1;
    const usage = task.slotUsage ?? this.#ensureUsage(task);
    task.slotUsage = holdsSlot ? usage : undefined;
    usage.assigned += change;
    tenant.assigned += change;
    if (this.#hasSeenKeys) tenant.account.pool.addAssigned(tenant.account, change);
  }

  /** Stops counting a task that has submitted a child. */
  markParent(task: PendingTask | undefined): void {
    if (task === undefined || task.isParent) return;
    task.markParent();
    this.#count(task, 'free');
  }

  #ensureUsage(task: PendingTask): QueueUsage {
    const requirements = task.requirements as TaskRequirements;
    return this.#usages.getOrInsertComputed(requirements, () => ({ assigned: 0, servedAs: this.#firstTurn }));
  }

  /** A newcomer goes before the queue that was served last. If it went before all, newcomers could starve a backlog. */
  get #firstTurn(): number {
    return this.#starts - 1;
  }

  #addTenant(queue: string, key: string | undefined): Tenant {
    const tenants = this.#tenants.get(queue) ?? new Map<string | undefined, Tenant>();
    const tenant = new Tenant(queue, key, this.#openAccount(this.#findPool(queue), key));
    tenant.servedAs = this.#firstTurn;
    this.#tenants.set(queue, tenants.set(key, tenant));
    return tenant;
  }

  #removeTenant({ queue, key, account }: Tenant): void {
    this.#tenants.get(queue)?.delete(key);
    closeAccount(account, key);
  }

  #openAccount(pool: Pool, key: string | undefined): Account {
    const account = pool.accounts.get(key) ?? new Account(pool, findWeight(key, this.#weights));
    pool.accounts.set(key, account);
    account.members += 1;
    return account;
  }

  #findPool(queue: string): Pool {
    if (!this.#hasSeenKeys) return this.#keyless;
    return this.#pools.get(queue) ?? this.#tenants.get(queue)?.values().next().value?.account.pool ?? new Pool();
  }

  /** Follows the queues that workers connect. When pools merge or split, the queue with the most tenants keeps its pool. */
  #regroup(loads: WorkerLoads): void {
    this.#workersVersion = loads.version;
    const names = namePools(loads.classes());
    const countTenants = (queue: string) => this.#tenants.get(queue)?.size ?? 0;
    const queues = [...new Set([...names.keys(), ...this.#pools.keys()])];
    const byName = new Map<string, Pool>();
    const taken = new Set<Pool>();
    for (const queue of queues.sort((a, b) => countTenants(b) - countTenants(a))) {
      const name = names.get(queue) ?? queue;
      const before = this.#findPool(queue);
      const pool = byName.get(name) ?? (taken.has(before) ? new Pool() : before);
      byName.set(name, pool);
      taken.add(pool);
      pool.classes = [];
      if (pool !== before) this.#moveTenants(queue, pool);
    }
    this.#pools = new Map([...names].map(([queue, name]) => [queue, byName.get(name) as Pool]));
    for (const one of loads.classes()) this.#pools.get(one.queues[0] ?? '')?.classes.push(one);
  }

  /** Gives every tenant a new account with its current weight. The turns start again, and the next plan joins the pools. */
  #reopenAccounts(): void {
    if (!this.#hasSeenKeys) return;
    this.#pools.clear();
    this.#workersVersion = -1;
    for (const queue of this.#tenants.keys()) this.#moveTenants(queue, new Pool());
  }

  #moveTenants(queue: string, pool: Pool): void {
    for (const tenant of this.#tenants.get(queue)?.values() ?? []) {
      closeAccount(tenant.account, tenant.key);
      tenant.moveTo(this.#openAccount(pool, tenant.key));
    }
  }
}

function closeAccount(account: Account, key: string | undefined): void {
  account.members -= 1;
  if (account.members === 0) account.pool.accounts.delete(key);
}

function haveSameEntries<T>(a: ReadonlyMap<string, T>, b: ReadonlyMap<string, T>): boolean {
  return a.size === b.size && [...a].every(([name, value]) => b.get(name) === value);
}
