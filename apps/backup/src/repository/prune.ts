import { type Clock, eachLimited } from '@reeve/base';
import { BackupError } from '../backup-error.ts';
import { findLock, LOCK_EXPIRY_MS, listLocks, RepositoryLock } from './locks.ts';
import { type ListedBackup, listManifests } from './manifest.ts';
import type { Repository } from './repository.ts';
import { listObjects } from './stored-files.ts';

const DELETES_IN_FLIGHT = 8;
/** An object, or what an interrupted write has left of one. Other files are not Reeve's. */
const OBJECT_NAME = /^[0-9a-f]{64}(\.[0-9a-f]+\.tmp)?$/;

export interface PruneOptions {
  readonly keep: number;
  readonly signal: AbortSignal;
  readonly clock?: Clock;
}

export interface PruneResult {
  /** The ids of the deleted backups. */
  readonly deleted: readonly string[];
  readonly deletedObjects: number;
  /** The host of a running backup, because of which the unused objects stay until the next prune. */
  readonly postponedBy?: string;
}

/**
 * Selects the backups to delete. The newest `keep` complete ones stay, however many incomplete ones follow them.
 *
 * @param backups the newest first
 */
export function selectExpired(backups: readonly ListedBackup[], keep: number): readonly string[] {
  const readable = backups.filter(({ state }) => state !== 'damaged');
  const kept = [...readable.slice(0, keep), ...readable.filter(({ state }) => state === 'complete').slice(0, keep)];
  return readable.filter((backup) => !kept.includes(backup)).map(({ id }) => id);
}

/** Deletes the older backups, and then the objects that no backup uses. @throws BackupError */
export async function pruneBackups(repository: Repository, options: PruneOptions): Promise<PruneResult> {
  const { keep, signal, clock = Date } = options;
  const deleted = selectExpired(await repository.listBackups(), keep);
  for (const id of deleted) await repository.delete('backups', `${id}.json`);
  return RepositoryLock.hold(repository, { kind: 'prune', clock }, async (lock) => {
    const expiry = clock.now() - LOCK_EXPIRY_MS;
    // A running backup may rely on any object. One that has finished by now has its manifest in the next listing.
    const running = await findLock(repository, 'backup', expiry);
    if (running !== undefined) return { deleted, deletedObjects: 0, postponedBy: running.host };
    const unused = await listUnused(repository, signal);
    await eachLimited(unused, DELETES_IN_FLIGHT, async (name) => {
      signal.throwIfAborted();
      lock.check();
      await repository.delete('objects', name);
    });
    for (const [name, { renewedAt }] of await listLocks(repository))
      if (renewedAt <= expiry) await repository.delete('locks', name);
    return { deleted, deletedObjects: unused.length };
  });
}

async function listUnused(repository: Repository, signal: AbortSignal): Promise<readonly string[]> {
  const backups = await repository.listBackups();
  const refuse = (id: string, reason: string) =>
    new BackupError(
      { code: 'backup_damaged', advice: `Repair or delete backups/${id}.json in ${repository.name}.` },
      `Cannot free the space of old backups, because backup ${id} is damaged: ${reason}`,
    );
  for (const backup of backups) if (backup.state === 'damaged') throw refuse(backup.id, backup.reason);
  const unused = await repository.list('objects');
  for (const manifest of listManifests(backups)) {
    signal.throwIfAborted();
    const used = await listObjects(repository, manifest).catch((error: unknown) => {
      throw error instanceof BackupError && error.code === 'backup_damaged'
        ? refuse(manifest.id, error.message)
        : error;
    });
    for (const sha256 of used) unused.delete(sha256);
  }
  return [...unused].filter((name) => OBJECT_NAME.test(name));
}
