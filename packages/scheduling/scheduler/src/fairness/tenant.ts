import type { Account } from './pool.ts';

/** The unfinished tasks of one queue that have the same fairness key, or none. */
export class Tenant {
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

  constructor(queue: string, key: string | undefined, account: Account) {
    this.queue = queue;
    this.key = key;
    this.account = account;
  }

  addWaiting(count: number): void {
    this.waiting += count;
    this.account.pool.addWaiting(this.account, count);
  }
}
