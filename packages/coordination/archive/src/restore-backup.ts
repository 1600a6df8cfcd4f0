import { open, rm } from 'node:fs/promises';
import { join } from 'node:path';
import { fallBackOn } from '@reeve/base';
import {
  listSnapshots,
  lockDirectory,
  nodeDisk,
  SESSION_SECRET_FILE,
  UNFINISHED_RESTORE_FILE,
  writeSnapshot,
} from '@reeve/journal';
import { takeSnapshot } from '@reeve/tree';
import { ArchiveError } from './archive-error.ts';
import { type LoadedBackup, readBackup } from './backup-reader.ts';
import { listDirectory } from './data-directory.ts';

export interface RestoreTarget {
  readonly dataDirectory: string;
  /** The coordinator's log directory. It must be empty too. */
  readonly logDirectory: string;
  readonly signal: AbortSignal;
}

/**
 * Restores a backup into an empty or new directory, preserving znodes, zxids and sessions. `-` means standard input.
 * The whole backup is verified before anything is written.
 *
 * @throws ArchiveError
 * @throws JournalError `directory_locked` or `directory_unusable`
 */
export async function restoreBackup(file: string, directories: RestoreTarget): Promise<LoadedBackup> {
  for (const directory of new Set([directories.dataDirectory, directories.logDirectory])) await requireEmpty(directory);
  const backup = await readBackup(file);
  const lock = await lockDirectory(directories.dataDirectory);
  try {
    await fill(directories, backup);
  } finally {
    await lock.release();
  }
  return backup;
}

async function requireEmpty(directory: string): Promise<void> {
  const names = await listDirectory(directory).catch(fallBackOn('directory_missing', []));
  const [found] = names;
  if (found !== undefined) throw new ArchiveError({ code: 'target_not_empty', directory, found });
}

/** The marker file stops a coordinator from starting with an empty tree after an interrupted restore. */
async function fill({ dataDirectory, signal }: RestoreTarget, { tree, secret }: LoadedBackup): Promise<void> {
  const mark = join(dataDirectory, UNFINISHED_RESTORE_FILE);
  await writeDurably(mark, Buffer.alloc(0));
  await nodeDisk.syncDirectory(dataDirectory);
  try {
    if (secret !== undefined) await writeDurably(join(dataDirectory, SESSION_SECRET_FILE), secret);
    await writeSnapshot({ disk: nodeDisk, dataDirectory }, takeSnapshot(tree), { pace: 'foreground', signal });
  } catch (error) {
    await empty(dataDirectory);
    throw error;
  }
  await rm(mark);
  await nodeDisk.syncDirectory(dataDirectory);
}

async function empty(directory: string): Promise<void> {
  const ours = listSnapshots(await listDirectory(directory)).map(({ name }) => name);
  for (const name of [...ours, SESSION_SECRET_FILE, UNFINISHED_RESTORE_FILE]) {
    await rm(join(directory, name), { force: true });
  }
}

async function writeDurably(path: string, bytes: Buffer): Promise<void> {
  const file = await open(path, 'wx', 0o600);
  try {
    await file.writeFile(bytes);
    await file.sync();
  } finally {
    await file.close();
  }
}
