import type { Coordination } from '@reeve/client';
import { Contender, type ContenderOptions } from '../contenders/contender.ts';
import { HeldLease } from '../contenders/held-lease.ts';
import type { Lease } from '../contenders/lease.ts';
import { listParticipants, type Participant } from '../contenders/participants.ts';
import { askHoldersToRevoke } from '../contenders/revocation.ts';
import { raceWithAbort, toAbortSignal, type WaitOptions } from '../recipe/waiting.ts';
import { holdsLock } from './access.ts';
import { type AcquireOptions, type Lock, type LockOptions, runWith, selfDescription } from './lock.ts';

export interface FairLockOptions extends LockOptions, Pick<ContenderOptions, 'name' | 'ahead'> {
  /** Returns the owner's contender in a related lock whose position this lock can share, for lock downgrading. */
  readonly shared?: (owner: unknown) => Contender | undefined;
}

/** An owner's contender and its hold count. */
interface Hold {
  readonly contender: Promise<Contender>;
  /** The resolved contender, once it has been granted. */
  held?: Contender;
  leases: number;
}

/** A fair lock built on sequential znodes. Implements `Mutex` and both sides of `ReadWriteLock`. */
export class FairLock implements Lock {
  readonly path: string;
  readonly #client: Coordination;
  readonly #options: FairLockOptions;
  readonly #data: Uint8Array;
  /** Reentrancy: all leases of one owner share one contender. */
  readonly #holds = new Map<unknown, Hold>();

  constructor(client: Coordination, options: FairLockOptions) {
    this.path = options.path;
    this.#client = client;
    this.#options = options;
    this.#data = options.data ?? selfDescription();
  }

  async acquire(options: AcquireOptions = {}): Promise<Lease> {
    const { owner, signal, timeoutMs } = options;
    if (owner === undefined) return new HeldLease(await this.#take(owner, options));
    const wanted = toAbortSignal(options);
    // One deadline covers all retries.
    const wait = timeoutMs === 0 ? { signal, timeoutMs } : { signal: wanted };
    for (;;) {
      const known = this.#holds.get(owner);
      if (known === undefined) return this.#acquireFirst(owner, this.#take(owner, wait));
      const contender = await raceWithAbort(wanted, this.path, known.contender).catch((error) => {
        // The failure of a concurrent acquire by the same owner must not fail this one.
        if (wanted.aborted) throw error;
      });
      if (contender?.state === 'granted' && this.#holds.get(owner) === known)
        return this.#issueLease(owner, known, contender);
      if (this.#holds.get(owner) === known) this.#holds.delete(owner);
    }
  }

  async run<T>(work: (lease: Lease) => Promise<T> | T, options: AcquireOptions = {}): Promise<T> {
    return runWith(await this.acquire(options), work);
  }

  participants(): Promise<readonly Participant[]> {
    return listParticipants(this.#client, { path: this.path, holds: holdsLock });
  }

  async askToRevoke(): Promise<number> {
    return askHoldersToRevoke(this.#client, await this.participants());
  }

  /** Internal: returns the contender through which `owner` holds the lock, if any. */
  placeOf(owner: unknown): Contender | undefined {
    const held = this.#holds.get(owner)?.held;
    return held?.state === 'granted' ? held : undefined;
  }

  async #acquireFirst(owner: unknown, taken: Promise<Contender>): Promise<Lease> {
    const hold: Hold = { contender: taken, leases: 0 };
    this.#holds.set(owner, hold);
    try {
      return this.#issueLease(owner, hold, await taken);
    } catch (error) {
      if (this.#holds.get(owner) === hold) this.#holds.delete(owner);
      throw error;
    }
  }

  #issueLease(owner: unknown, hold: Hold, contender: Contender): Lease {
    hold.held = contender;
    hold.leases += 1;
    return new HeldLease(contender, async () => {
      hold.leases -= 1;
      if (hold.leases > 0) return;
      if (this.#holds.get(owner) === hold) this.#holds.delete(owner);
      await contender.leave();
    });
  }

  async #take(owner: unknown, wait: WaitOptions): Promise<Contender> {
    const { shared, ...options } = this.#options;
    const base = owner === undefined ? undefined : shared?.(owner);
    const contender = new Contender(this.#client, {
      ...options,
      data: this.#data,
      sibling: base?.path,
      fence: base?.fence,
    });
    await contender.take(wait);
    return contender;
  }
}
