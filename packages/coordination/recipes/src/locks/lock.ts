import { hostname } from 'node:os';
import type { SafetyOptions } from '../contenders/contender.ts';
import type { Lease } from '../contenders/lease.ts';
import type { Participant } from '../contenders/participants.ts';
import { recipeError } from '../recipe/recipe-error.ts';
import type { WaitOptions } from '../recipe/waiting.ts';

/** Options shared by all locks. */
export interface LockOptions extends SafetyOptions {
  /** The parent znode of the lock's contenders. Created if missing. */
  readonly path: string;
  /** The data of each contender's znode. Default: the host and process id, from `selfDescription`. */
  readonly data?: Uint8Array | undefined;
}

/** Options of `acquire`. */
export interface AcquireOptions extends WaitOptions {
  /**
   * Makes the lock reentrant. An acquire with the same owner (any value, compared by identity) as the current holder
   * succeeds immediately, and the lock is freed when all its leases are released. Default: not reentrant.
   */
  readonly owner?: unknown;
}

/** A distributed lock. */
export interface Lock {
  /** The lock's path. `MultiLock` acquires locks in path order. */
  readonly path: string;
  /**
   * Waits for the lock. `timeoutMs: 0` tries once. A failed acquire cleans up its znode, which takes at most two
   * seconds.
   *
   * @throws RecipeError `deadline_exceeded`, `aborted`, `session_over` or `lost`
   * @throws ClientError if the server rejects a request
   */
  acquire(options?: AcquireOptions): Promise<Lease>;
  /**
   * Acquires the lock, runs `work` and releases the lock. `work` must stop when `lease.signal` is aborted.
   *
   * @throws RecipeError `lost` if the lock was lost before `work` finished
   * @throws any error of `work` or `acquire`
   */
  run<T>(work: (lease: Lease) => Promise<T> | T, options?: AcquireOptions): Promise<T>;
  /** Lists the holders and waiters in queue order. */
  participants(): Promise<readonly Participant[]>;
  /** Asks all holders to release the lock. They receive `revocation_asked` and may ignore it. Returns their number. */
  askToRevoke(): Promise<number>;
}

/** Runs `work` under a lease and always releases it. Throws `lost` if the lease was lost meanwhile. */
export async function runWith<L extends Lease, T>(lease: L, work: (lease: L) => Promise<T> | T): Promise<T> {
  let result: T;
  try {
    result = await work(lease);
  } catch (error) {
    // Do not let a release error hide the original one.
    await lease.release().catch(() => undefined);
    throw error;
  }
  const { state } = lease;
  await lease.release();
  if (state === 'lost') throw recipeError('lost', lease.path);
  return result;
}

/** The default data of lock znodes: JSON with this process's `host` and `pid`. */
export function selfDescription(): Uint8Array {
  return Buffer.from(JSON.stringify({ host: hostname(), pid: process.pid }));
}
