import type { Coordination } from '@reeve/client';
import { requireKnownOptions } from '../recipe/recipe-error.ts';
import { FairLock } from './fair-lock.ts';
import type { LockOptions } from './lock.ts';

/** Options of `Mutex`. */
export interface MutexOptions extends LockOptions {
  /**
   * The name prefix of contender znodes. Default: `lock-`, as in Curator. Use `__lock__` to share a lock with kazoo's
   * default settings.
   */
  readonly name?: string;
}

/**
 * A fair, exclusive distributed lock. Each waiter watches only its predecessor. Compatible with Curator's
 * `InterProcessMutex` and kazoo's `Lock`.
 *
 * @example
 * const mutex = new Mutex(client, { path: '/reeve/locks/backup' });
 * await mutex.run(async ({ fence, signal }) => backUp(fence, signal), { timeoutMs: 5_000 });
 */
export class Mutex extends FairLock {
  constructor(client: Coordination, options: MutexOptions) {
    requireKnownOptions(options, 'Mutex', { path: true, name: true, data: true, safetyMs: true, clock: true });
    const { name = 'lock-', ...rest } = options;
    super(client, { ...rest, name });
  }
}
