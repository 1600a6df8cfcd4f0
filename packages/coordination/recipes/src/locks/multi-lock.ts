import { invariant } from '@reeve/base';
import type { Coordination } from '@reeve/client';
import { BaseLease } from '../contenders/held-lease.ts';
import type { Lease } from '../contenders/lease.ts';
import type { Participant } from '../contenders/participants.ts';
import { recipeError, requireKnownOptions } from '../recipe/recipe-error.ts';
import { shareDeadline } from '../recipe/waiting.ts';
import { type AcquireOptions, type Lock, type LockOptions, runWith } from './lock.ts';
import { Mutex } from './mutex.ts';

/** Options of `MultiLock`. */
export type MultiLockOptions =
  | (Omit<LockOptions, 'path'> & {
      /** The paths to lock, each with a `Mutex`. */
      readonly paths: readonly string[];
    })
  /** Existing locks with distinct paths, such as the `read` side of one and the `write` side of another. */
  | { readonly locks: readonly Lock[] };

/** A lease on several locks. */
export interface MultiLease extends Lease {
  /**
   * The lease of each lock, in acquisition order. Fence each resource with its own lease's token. The combined `fence`
   * is that of the last lease, and only increases among holders of the same locks.
   */
  readonly leases: readonly Lease[];
}

/**
 * Acquires several locks, all or none. Locks are acquired in path order, which prevents deadlocks.
 *
 * @example
 * const both = new MultiLock(client, { paths: ['/reeve/locks/stock', '/reeve/locks/orders'] });
 * await both.run(async ({ signal }) => move(signal));
 */
export class MultiLock implements Lock {
  readonly path: string;
  readonly #locks: readonly Lock[];

  constructor(client: Coordination, options: MultiLockOptions) {
    const locks = toLocks(client, options);
    this.#locks = [...locks].sort((a, b) => (a.path < b.path ? -1 : 1));
    const paths = this.#locks.map(({ path }) => path);
    invariant(paths.length > 0, 'a MultiLock needs at least one lock');
    invariant(new Set(paths).size === paths.length, 'the locks of a MultiLock must have distinct paths');
    this.path = paths.join();
  }

  async acquire(options: AcquireOptions = {}): Promise<MultiLease> {
    const each = { owner: options.owner, ...shareDeadline(options) };
    const leases: Lease[] = [];
    try {
      for (const lock of this.#locks) leases.push(await lock.acquire(each));
      if (leases.some(({ state }) => state !== 'held')) throw recipeError('lost', this.path);
      return new CombinedLease(leases);
    } catch (error) {
      await releaseAll(leases).catch(() => undefined);
      throw error;
    }
  }

  async run<T>(work: (lease: MultiLease) => Promise<T> | T, options: AcquireOptions = {}): Promise<T> {
    return runWith(await this.acquire(options), work);
  }

  /** Lists the participants of each lock, in path order. */
  async participants(): Promise<readonly Participant[]> {
    return (await Promise.all(this.#locks.map((lock) => lock.participants()))).flat();
  }

  async askToRevoke(): Promise<number> {
    const pending = await Promise.all(this.#locks.map((lock) => lock.askToRevoke()));
    return pending.reduce((sum, count) => sum + count, 0);
  }
}

function toLocks(client: Coordination, options: MultiLockOptions): readonly Lock[] {
  if ('locks' in options) {
    requireKnownOptions(options, 'a MultiLock with "locks"', { locks: true });
    return options.locks;
  }
  requireKnownOptions(options, 'MultiLock', { paths: true, data: true, safetyMs: true, clock: true });
  const { paths, ...shared } = options;
  return [...new Set(paths)].map((path) => new Mutex(client, { ...shared, path }));
}

async function releaseAll(leases: readonly Lease[]): Promise<void> {
  const ends = await Promise.allSettled(leases.map((lease) => lease.release()));
  for (const end of ends) if (end.status === 'rejected') throw end.reason;
}

/** Combines leases. It is lost when any of them is lost, and revoked when any is revoked. */
class CombinedLease extends BaseLease implements MultiLease {
  readonly leases: readonly Lease[];

  constructor(leases: readonly Lease[]) {
    super(leases.at(-1) as Lease);
    this.leases = leases;
    for (const lease of leases) lease.events.subscribe((event) => this.report(event));
  }

  get revocation(): Lease['revocation'] {
    return this.leases.some(({ revocation }) => revocation === 'asked') ? 'asked' : 'none';
  }

  protected checkDeadline(): void {
    // Reading a lease's state checks the session deadline, which may emit `lost`.
    for (const { state } of this.leases) if (state === 'lost') break;
  }

  protected releaseLock(): Promise<void> {
    return releaseAll(this.leases);
  }
}
