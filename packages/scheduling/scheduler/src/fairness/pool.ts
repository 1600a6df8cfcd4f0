import type { RateMeter } from '../placement/rate-meter.ts';
import type { WorkerClass } from '../placement/worker-class.ts';
import type { QueueUsage } from './queue-usage.ts';
import { type Standing, UNSERVED } from './standing.ts';

/** The unfinished tasks of one queue that have the same fairness key, or none. */
export class Tenant implements QueueUsage {
  readonly queue: string;
  readonly key: string | undefined;
  /** Replaced when pools or weights change. */
  account: Account;
  /** Number of known tasks, waiting or not. */
  members = 0;
  /** Number of tasks that hold a slot. */
  assigned = 0;
  /** Number of ready and parked tasks. */
  waiting = 0;
  servedAs = 0;
  /** The `queuedAt` of the task that started last. */
  lastQueuedAt = 0;
  /** Counts its ended attempts, from the first time that it competed with another queue for prefetching. */
  ended: RateMeter | undefined = undefined;

  constructor(queue: string, key: string | undefined, account: Account) {
    this.queue = queue;
    this.key = key;
    this.account = account;
  }

  addWaiting(count: number): void {
    this.waiting += count;
    this.account.pool.addWaiting(this.account, count);
  }

  /** Takes its counts and its followers to another account. */
  moveTo(account: Account): void {
    const before = this.account;
    const followers = [...(before.followers ?? [])].filter(({ tenant }) => tenant === this);
    for (const follower of followers) before.followers?.delete(follower);
    before.pool.addWaiting(before, -this.waiting);
    before.pool.addAssigned(before, -this.assigned);
    this.account = account;
    account.pool.addWaiting(account, this.waiting);
    account.pool.addAssigned(account, this.assigned);
    for (const follower of followers) {
      account.follow(follower);
      follower.standingChanged();
    }
  }
}

/** A heap entry that must be reordered when the standing of its account changes. */
export interface StandingFollower {
  readonly tenant: Tenant;
  standingChanged(): void;
}

/** The usage of one fairness key within a pool. */
export class Account {
  readonly pool: Pool;
  readonly weight: number;
  /** Number of tenants that use this account. */
  members = 0;
  /** Number of tasks that hold a slot. */
  assigned = 0;
  /** Number of ready and parked tasks. */
  waiting = 0;
  standing = UNSERVED;
  /** Allocated on demand, because there can be an account for every task. */
  followers: Set<StandingFollower> | undefined = undefined;

  constructor(pool: Pool, weight: number) {
    this.pool = pool;
    this.weight = weight;
  }

  follow(follower: StandingFollower): void {
    this.followers ??= new Set();
    this.followers.add(follower);
  }
}

/** Queues that compete for the same workers, and the accounts among which their slots are divided. */
export class Pool {
  readonly accounts = new Map<string | undefined, Account>();
  /** The workers that serve its queues. */
  classes: WorkerClass[] = [];
  /** The accounts with assigned tasks. */
  readonly #running = new Set<Account>();
  /** For each weight, the number of accounts with waiting tasks. */
  readonly #waitingWeights = new Map<number, number>();
  /** The virtual time of the latest start. */
  #clock = 0;
  #starts = 0;
  #roundWeight = 1;
  #lightest = 1;
  /** The longest recent task, and the virtual time by which other accounts have made up for it. */
  #longest = { ms: START_MS, until: 0 };

  /**
   * Sizes the rounds for the accounts that wait now. In one round, an account gets one slot per `roundWeight` of its
   * weight: the lightest account gets one slot, or less if there are too few. Comparing whole rounds leaves the
   * remainder to be shared by turns, so weights hold on average even with fewer slots than accounts.
   */
  resize(): void {
    const slots = this.classes.reduce((sum, one) => sum + one.slots, 0);
    if (slots === 0 || this.#waitingWeights.size === 0) return;
    let [total, lightest] = [0, Number.POSITIVE_INFINITY];
    for (const [weight, accounts] of this.#waitingWeights) {
      total += weight * accounts;
      lightest = Math.min(lightest, weight);
    }
    this.#lightest = lightest;
    const roundWeight = Math.max(lightest, total / slots);
    if (roundWeight === this.#roundWeight) return;
    this.#roundWeight = roundWeight;
    for (const account of this.#running) this.#updateRound(account);
  }

  addWaiting(account: Account, count: number): void {
    const wasWaiting = account.waiting > 0;
    account.waiting += count;
    if (wasWaiting === account.waiting > 0) return;
    const accounts = (this.#waitingWeights.get(account.weight) ?? 0) + (wasWaiting ? -1 : 1);
    if (accounts === 0) this.#waitingWeights.delete(account.weight);
    else this.#waitingWeights.set(account.weight, accounts);
  }

  addAssigned(account: Account, count: number): void {
    account.assigned += count;
    if (account.assigned > 0) this.#running.add(account);
    else this.#running.delete(account);
    this.#updateRound(account);
  }

  /** Records a start. An account that was passed over or blocked keeps the turns of one round, and no more. */
  serve(account: Account): void {
    const { turn, servedAs } = account.standing;
    const start = servedAs === 0 ? this.#clock : Math.max(turn, this.#clock - this.#roundSpan);
    this.#clock = Math.max(this.#clock, start);
    this.#starts += 1;
    setStanding(account, {
      round: account.standing.round,
      turn: start + START_MS / account.weight,
      servedAs: this.#starts,
    });
  }

  /** Moves an account's turn back by the time for which it has held a slot. It owes two rounds at most. */
  charge(account: Account, ms: number): void {
    if (ms >= this.#longest.ms || this.#clock > this.#longest.until)
      this.#longest = { ms: Math.max(START_MS, ms), until: this.#clock + (2 * ms) / this.#lightest };
    const { round, turn, servedAs } = account.standing;
    const next = Math.min(turn + ms / account.weight, this.#clock + 2 * this.#roundSpan);
    if (next > turn) setStanding(account, { round, turn: next, servedAs });
  }

  /** The virtual time in which every waiting account can run a task. */
  get #roundSpan(): number {
    return this.#longest.ms / this.#lightest;
  }

  #updateRound(account: Account): void {
    const round = Math.floor((account.assigned * this.#roundWeight) / account.weight + ROUNDING_MARGIN);
    const { turn, servedAs } = account.standing;
    if (round !== account.standing.round) setStanding(account, { round, turn, servedAs });
  }
}

/** The charge for a start, so that tenants also take turns before any of their tasks has finished. */
const START_MS = 1;

/** Keeps a quotient such as 0.3 / 0.1 from being rounded down to 2. */
const ROUNDING_MARGIN = 1e-9;

function setStanding(account: Account, standing: Standing): void {
  account.standing = standing;
  if (account.followers !== undefined) for (const follower of account.followers) follower.standingChanged();
}

/** Names the pool of each served queue. Queues are in one pool if a worker serves both, or through a chain of such. */
export function namePools(classes: Iterable<WorkerClass>): ReadonlyMap<string, string> {
  const names = new Map<string, string>();
  const findRoot = (queue: string): string => {
    let root = queue;
    for (let next = names.get(root); next !== undefined && next !== root; next = names.get(root)) root = next;
    return root;
  };
  for (const { queues } of classes) {
    // The first name in sort order, so that the name does not depend on the order of the workers.
    const roots = queues.map(findRoot).sort();
    for (const root of roots) names.set(root, roots[0] as string);
  }
  return new Map([...names.keys()].map((queue) => [queue, findRoot(queue)]));
}
