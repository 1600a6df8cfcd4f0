import { invariant } from '@reeve/base';
import type { Coordination } from '@reeve/client';
import { Contender, type ContenderOptions } from '../contenders/contender.ts';
import { HeldLease } from '../contenders/held-lease.ts';
import type { Lease } from '../contenders/lease.ts';
import { listParticipants, type Participant } from '../contenders/participants.ts';
import { askHoldersToRevoke } from '../contenders/revocation.ts';
import { waitForCleanup } from '../recipe/cleanup.ts';
import { recipeError, requireKnownOptions } from '../recipe/recipe-error.ts';
import { retrying } from '../recipe/retrying.ts';
import { shareDeadline, toAbortSignal, type WaitOptions } from '../recipe/waiting.ts';
import { type LockOptions, runWith, selfDescription } from './lock.ts';
import { SemaphoreCount } from './semaphore-count.ts';

/** Options of `Semaphore`. */
export interface SemaphoreOptions extends LockOptions {
  /** Maximum number of concurrent holders, unless overridden by `resize`. Use the same value in all clients. */
  readonly leases: number;
  /**
   * The persistent znode that stores the size set by `resize`, in the format of Curator's `SharedCount`. Default:
   * `<path>/count`.
   */
  readonly countPath?: string;
}

/**
 * A fair counting semaphore. Only the first waiter watches the leases, so a release wakes one client. Compatible with
 * Curator's `InterProcessSemaphoreV2`.
 *
 * @example
 * const semaphore = new Semaphore(client, { path: '/reeve/semaphores/import', leases: 3 });
 * await semaphore.run(async ({ signal }) => importOne(signal));
 */
export class Semaphore {
  readonly path: string;
  readonly #client: Coordination;
  readonly #options: SemaphoreOptions;
  readonly #data: Uint8Array;
  readonly #count: SemaphoreCount;

  constructor(client: Coordination, options: SemaphoreOptions) {
    requireKnownOptions(options, 'Semaphore', {
      path: true,
      leases: true,
      countPath: true,
      data: true,
      safetyMs: true,
      clock: true,
    });
    const { path, leases, countPath = `${path}/count`, data = selfDescription() } = options;
    invariant(Number.isInteger(leases) && leases > 0, 'leases must be a positive integer');
    this.path = path;
    this.#client = client;
    this.#options = options;
    this.#data = data;
    this.#count = new SemaphoreCount(client, countPath);
  }

  /**
   * Waits for a lease. `timeoutMs: 0` tries once. A failed acquire cleans up its znodes, which takes at most two
   * seconds.
   *
   * @throws RecipeError `deadline_exceeded`, `aborted`, `session_over` or `lost`
   * @throws ClientError if the server rejects a request
   */
  async acquire(options: WaitOptions = {}): Promise<Lease> {
    const wait = shareDeadline(options);
    const internalLock = this.#createContender('locks', { name: 'lock-' });
    await internalLock.take(wait);
    try {
      const lease = new HeldLease(await this.#takeLease(wait));
      if (lease.state !== 'held') throw recipeError('lost', this.path);
      return lease;
    } catch (error) {
      // Do not let a cleanup error hide the original one.
      await internalLock.leave().catch(() => undefined);
      throw error;
    } finally {
      // No need to await: the delete is sent before any later request of this client.
      internalLock.leave().catch(() => undefined);
    }
  }

  /**
   * Acquires a lease, runs `work` and releases the lease. `work` must stop when `lease.signal` is aborted.
   *
   * @throws RecipeError `lost` if the lease was lost before `work` finished
   * @throws any error of `work` or `acquire`
   */
  async run<T>(work: (lease: Lease) => Promise<T> | T, options: WaitOptions = {}): Promise<T> {
    return runWith(await this.acquire(options), work);
  }

  /** Lists the holders in acquisition order, followed by the waiters. */
  async participants(): Promise<readonly Participant[]> {
    const [holders, waiting, size] = await Promise.all([
      listParticipants(this.#client, { path: `${this.path}/leases`, holds: () => true }),
      listParticipants(this.#client, { path: `${this.path}/locks`, holds: () => false }),
      this.size(),
    ]);
    // The first waiter already has a znode under `leases`. Do not list it as a holder.
    const early = holders.findLastIndex(({ sessionId }, at) => at >= size && sessionId === waiting[0]?.sessionId);
    return [...holders.filter((_, at) => at !== early), ...waiting];
  }

  /** Returns the maximum number of concurrent holders. */
  async size(): Promise<number> {
    return (await this.#count.read()) ?? this.#options.leases;
  }

  /** Sets the maximum number of holders for all clients. Current holders keep their leases. */
  resize(leases: number): Promise<void> {
    return this.#count.write(leases);
  }

  /** Asks all holders to release their leases. Returns their number. */
  async askToRevoke(): Promise<number> {
    return askHoldersToRevoke(this.#client, await this.participants());
  }

  /** Called while holding the internal lock, so no other client adds a lease meanwhile. */
  async #takeLease(wait: WaitOptions): Promise<Contender> {
    const { leases } = this.#options;
    const retry = { client: this.#client, path: this.path, stopped: toAbortSignal({ signal: wait.signal }) };
    let size = (await retrying(retry, () => this.#count.read())) ?? leases;
    const done = new AbortController();
    let following: Promise<void> | undefined;
    const changed = (count: number | undefined) => {
      size = count ?? leases;
      contender.recheck();
    };
    const ahead = (contenders: readonly string[], own: number) => {
      if (own < size) return undefined;
      // Watch the count only when it is necessary to wait.
      following ??= this.#count.follow(changed, done.signal);
      return contenders[0];
    };
    const contender: Contender = this.#createContender('leases', { name: 'lease-', follows: 'line', ahead });
    try {
      await contender.take(wait);
      return contender;
    } finally {
      done.abort();
      if (following !== undefined) await waitForCleanup(this.#client, following);
    }
  }

  #createContender(
    under: 'locks' | 'leases',
    options: Pick<ContenderOptions, 'name' | 'follows' | 'ahead'>,
  ): Contender {
    const { safetyMs, clock } = this.#options;
    return new Contender(this.#client, {
      path: `${this.path}/${under}`,
      data: this.#data,
      safetyMs,
      clock,
      ...options,
    });
  }
}
