import type { Coordination } from '@reeve/client';
import { listParticipants, type Participant } from '../contenders/participants.ts';
import { requireKnownOptions } from '../recipe/recipe-error.ts';
import { type Access, holdsLock, lastWriterBefore, parseAccess } from './access.ts';
import { FairLock } from './fair-lock.ts';
import type { Lock, LockOptions } from './lock.ts';

/** The znode names of Curator's `InterProcessReadWriteLock`. Its readers ignore writers with any other name. */
const READ = '__READ__';
const WRITE = '__WRIT__';

/** A holder of, or waiter for, a read-write lock. */
export interface ReadWriteParticipant extends Participant {
  readonly access: Access;
}

/**
 * A fair read-write lock. A writer waits for all earlier contenders, and a reader waits only for earlier writers, so
 * writers do not starve.
 *
 * Downgrading is supported: an `owner` that holds the write lock gets the read lock immediately, and can keep it after
 * releasing the write lock. Upgrading deadlocks: release the read lock before acquiring the write lock.
 *
 * Compatible with Curator's `InterProcessReadWriteLock`.
 *
 * @example
 * const lock = new ReadWriteLock(client, { path: '/reeve/locks/catalogue' });
 * await lock.read.run(() => readCatalogue());
 * await lock.write.run(({ fence }) => updateCatalogue(fence));
 */
export class ReadWriteLock {
  readonly path: string;
  readonly read: Lock;
  readonly write: Lock;
  readonly #client: Coordination;

  constructor(client: Coordination, options: LockOptions) {
    requireKnownOptions(options, 'ReadWriteLock', { path: true, data: true, safetyMs: true, clock: true });
    this.path = options.path;
    this.#client = client;
    const write = new FairLock(client, { ...options, name: WRITE });
    this.write = write;
    this.read = new FairLock(client, {
      ...options,
      name: READ,
      ahead: lastWriterBefore,
      shared: (owner) => write.placeOf(owner),
    });
  }

  /** Lists the holders and waiters in queue order. */
  async participants(): Promise<readonly ReadWriteParticipant[]> {
    const all = await listParticipants(this.#client, { path: this.path, holds: holdsLock });
    return all.map((one) => ({ ...one, access: parseAccess(one.path) }));
  }
}
