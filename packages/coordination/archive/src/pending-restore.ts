import { mkdir, readFile, rename, rm, writeFile } from 'node:fs/promises';
import { join } from 'node:path';
import { fallBackOn, ignoreCodes } from '@reeve/base';
import {
  type DirectoryLock,
  EPOCHS_FILE,
  isCoordinatorFile,
  listSegments,
  lockDirectory,
  nodeDisk,
  UNFINISHED_RESTORE_FILE,
  ZXID_FLOOR_FILE,
} from '@reeve/storage';
import { type BackupSource, readBackup } from './backup-reader.ts';
import { listDirectory } from './data-directory.ts';
import { prepareRestore, type RestoredBackup, type RestoreTarget, writeRestoredState } from './restore-backup.ts';

interface StoredFile {
  readonly directory: string;
  readonly name: string;
}

/**
 * A restore with further steps before that of the coordinator, into a directory that may hold other files. From `begin`
 * until `finish`, no coordinator starts there, even after a crash, and the restore can be begun again.
 */
export class PendingRestore {
  readonly #target: RestoreTarget;
  readonly #lock: DirectoryLock;
  readonly #mark: string;

  private constructor(target: RestoreTarget, lock: DirectoryLock) {
    this.#target = target;
    this.#lock = lock;
    this.#mark = join(target.dataDirectory, UNFINISHED_RESTORE_FILE);
  }

  /** Changes no data. Call `release` afterwards. @throws StorageError `directory_locked` or `directory_unusable` */
  static async lock(target: RestoreTarget): Promise<PendingRestore> {
    return new PendingRestore(target, await lockDirectory(target.dataDirectory));
  }

  /** Whether a coordinator has left data here. An unfinished restore has none, nor has one that was never started. */
  async hasData(): Promise<boolean> {
    const mark = await readFile(this.#mark, 'utf8').catch(ignoreCodes('ENOENT'));
    const names = (await this.#listFiles()).map(({ name }) => name);
    if (mark !== undefined) return mark !== '' && names.length > 0;
    const isUnused =
      names.includes(ZXID_FLOOR_FILE) && !names.includes(EPOCHS_FILE) && listSegments(names).length === 0;
    return names.length > 0 && !isUnused;
  }

  /** Moves a coordinator's data into the subdirectory `aside`, and deletes what an earlier restore has written. */
  async begin(aside: string): Promise<void> {
    const hasData = await this.hasData();
    // Until the data has moved, the content of the marker tells a repeated restore not to delete it.
    await this.#writeMark(hasData ? aside : '');
    const files = await this.#listFiles();
    for (const { directory, name } of files) {
      if (hasData) await mkdir(join(directory, aside), { recursive: true, mode: 0o700 });
      await (hasData ? rename(join(directory, name), join(directory, aside, name)) : rm(join(directory, name)));
    }
    for (const directory of new Set(files.map((file) => file.directory))) await nodeDisk.syncDirectory(directory);
    await this.#writeMark('');
  }

  /** @throws ArchiveError */
  async finish(source: BackupSource): Promise<RestoredBackup> {
    const backup = await readBackup(source);
    const zxidFloor = prepareRestore(backup, this.#target);
    await writeRestoredState(this.#target, backup, zxidFloor);
    await rm(this.#mark);
    await nodeDisk.syncDirectory(this.#target.dataDirectory);
    return { facts: backup.facts, zxidFloor };
  }

  release(): Promise<void> {
    return this.#lock.release();
  }

  async #writeMark(content: string): Promise<void> {
    await writeFile(this.#mark, content, { mode: 0o600, flush: true });
    await nodeDisk.syncDirectory(this.#target.dataDirectory);
  }

  async #listFiles(): Promise<readonly StoredFile[]> {
    const files: StoredFile[] = [];
    for (const directory of new Set([this.#target.dataDirectory, this.#target.logDirectory])) {
      const names = await listDirectory(directory).catch(fallBackOn('directory_missing', []));
      files.push(...names.filter(isCoordinatorFile).map((name) => ({ directory, name })));
    }
    return files;
  }
}
