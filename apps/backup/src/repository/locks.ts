import { randomBytes } from 'node:crypto';
import { hostname } from 'node:os';
import { type Clock, tryParseJson } from '@reeve/base';
import { setInterval, sleep } from '@reeve/base/timers';
import * as z from 'zod';
import { BackupError } from '../backup-error.ts';
import type { StageProgress } from '../stage-progress.ts';
import type { Repository } from './repository.ts';

const RENEW_MS = 30_000;
/** A holder gives up long before others ignore its lock. The difference is the allowance for their clocks. */
const HELD_MS_MAX = 5 * 60_000;
export const LOCK_EXPIRY_MS = 15 * 60_000;
const PRUNE_WAIT_MS_MAX = 4 * LOCK_EXPIRY_MS;

const lockSchema = z.object({ kind: z.enum(['backup', 'prune', 'schedule']), host: z.string(), renewedAt: z.number() });

export type LockRecord = z.infer<typeof lockSchema>;

/**
 * Announces a running backup or prune in the repository itself, which several clusters and machines may reach. Each side
 * writes its lock before it looks for those of the other kind, so at least one of them sees the other.
 */
export class RepositoryLock {
  readonly #repository: Repository;
  readonly #kind: LockRecord['kind'];
  readonly #clock: Clock;
  readonly #name: string;
  #renewedAt: number;
  #renewing: Promise<void> | undefined;

  private constructor(repository: Repository, kind: LockRecord['kind'], clock: Clock) {
    this.#repository = repository;
    this.#kind = kind;
    this.#clock = clock;
    this.#name = `${kind}-${randomBytes(8).toString('hex')}.json`;
    this.#renewedAt = clock.now();
  }

  static async hold<T>(
    repository: Repository,
    { kind, clock = Date }: { readonly kind: LockRecord['kind']; readonly clock?: Clock | undefined },
    work: (lock: RepositoryLock) => Promise<T>,
  ): Promise<T> {
    const lock = new RepositoryLock(repository, kind, clock);
    await lock.#renew();
    const timer = setInterval(() => lock.#renewSoon(), RENEW_MS).unref();
    try {
      return await work(lock);
    } finally {
      clearInterval(timer);
      await lock.#renewing;
      // A failed deletion is harmless, because the lock expires.
      await repository.delete('locks', lock.#name).catch(() => undefined);
    }
  }

  /** Call it before each step that relies on the lock. A lock that has lapsed once stays lost. */
  check(): void {
    if (this.#clock.now() - this.#renewedAt <= HELD_MS_MAX) return;
    throw new BackupError(
      { code: 'backup_destination_failed', advice: 'Run it again.' },
      `The ${this.#kind} could not renew its lock in ${this.#repository.name} for ${HELD_MS_MAX / 60_000} minutes`,
    );
  }

  /** Whether another lock of this kind was renewed after a time. Of two holders, at least one finds the other. */
  async hasRival(renewedAfter: number): Promise<boolean> {
    return [...(await listLocks(this.#repository))].some(
      ([name, { kind, renewedAt }]) => name !== this.#name && kind === this.#kind && renewedAt > renewedAfter,
    );
  }

  #renewSoon(): void {
    this.#renewing ??= this.#renew()
      .catch(() => undefined)
      .finally(() => {
        this.#renewing = undefined;
      });
  }

  async #renew(): Promise<void> {
    const record: LockRecord = { kind: this.#kind, host: hostname(), renewedAt: this.#clock.now() };
    await this.#repository.write('locks', this.#name, Buffer.from(JSON.stringify(record)));
    this.check();
    this.#renewedAt = record.renewedAt;
  }
}

interface WaitOptions {
  readonly progress: StageProgress;
  readonly signal: AbortSignal;
  readonly pollMs?: number;
}

/** Runs `work` while no object is deleted. It first waits for the prunes that have not seen its lock. */
export function withBackupLock<T>(
  repository: Repository,
  { progress, signal, pollMs = 1_000 }: WaitOptions,
  work: (lock: RepositoryLock) => Promise<T>,
): Promise<T> {
  return RepositoryLock.hold(repository, { kind: 'backup' }, async (lock) => {
    for (let waitedMs = 0; ; waitedMs += pollMs) {
      const prune = await findLock(repository, 'prune', Date.now() - LOCK_EXPIRY_MS);
      if (prune === undefined) return work(lock);
      if (waitedMs >= PRUNE_WAIT_MS_MAX) {
        const advice = 'Check that process and the clock of its host. If it has ended, delete its file in locks/.';
        throw new BackupError({ code: 'backup_conflict', advice }, `${prune.host} is still pruning ${repository.name}`);
      }
      if (waitedMs === 0) progress.begin('seconds waited for a prune');
      await sleep(pollMs, { signal });
      progress.advance(pollMs / 1_000);
    }
  });
}

/** Returns the locks by file name, including the expired ones. */
export async function listLocks(repository: Repository): Promise<ReadonlyMap<string, LockRecord>> {
  const locks = new Map<string, LockRecord>();
  for (const name of await repository.list('locks')) {
    const data = name.endsWith('.json') ? await repository.read('locks', name) : undefined;
    const record = lockSchema.safeParse(tryParseJson(data ?? null)).data;
    if (record !== undefined) locks.set(name, record);
  }
  return locks;
}

/** Finds a lock of a kind that was renewed after a time. */
export async function findLock(
  repository: Repository,
  kind: LockRecord['kind'],
  renewedAfter: number,
): Promise<LockRecord | undefined> {
  return [...(await listLocks(repository)).values()].find(
    (lock) => lock.kind === kind && lock.renewedAt > renewedAfter,
  );
}
