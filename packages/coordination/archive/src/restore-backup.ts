import { createHmac } from 'node:crypto';
import { rm, writeFile } from 'node:fs/promises';
import { join, resolve, sep } from 'node:path';
import { fallBackOn } from '@reeve/base';
import {
  formatZxidFloor,
  listSnapshots,
  lockDirectory,
  nodeDisk,
  SESSION_SECRET_FILE,
  UNFINISHED_RESTORE_FILE,
  writeSnapshot,
  ZXID_FLOOR_FILE,
} from '@reeve/storage';
import { takeSnapshot } from '@reeve/tree';
import { ArchiveError } from './archive-error.ts';
import type { BackupFacts } from './backup-format.ts';
import { type LoadedBackup, readBackup } from './backup-reader.ts';
import { listDirectory } from './data-directory.ts';
import { findBirthMs, prepareRestoredTree, type VersionFences } from './restored-tree.ts';
import { chooseZxidFloor } from './zxid-floor.ts';

/** Files that hold no data of a coordinator: a member's id, and the directory of a freshly formatted volume. */
const HARMLESS_NAMES: readonly string[] = ['myid', 'lost+found'];

export interface RestoreTarget {
  readonly dataDirectory: string;
  /** The coordinator's log directory. It must be empty too. */
  readonly logDirectory: string;
  /** Paths that may exist in these directories, such as the member's configuration. */
  readonly keptFiles?: readonly string[];
  readonly versionFences?: VersionFences;
  /** A fencing token that all new ones must exceed. */
  readonly fenceAbove?: number | undefined;
  readonly signal: AbortSignal;
}

/** The result of `restoreBackup`. */
export interface RestoredBackup {
  readonly facts: BackupFacts;
  /** Every new zxid is greater than this. */
  readonly zxidFloor: number;
}

/**
 * Restores a backup into an empty or new directory, as the first state of a new cluster: no session can be resumed,
 * and its zxids exceed those of the old one. `-` means standard input. The whole backup is verified before anything is written.
 *
 * @throws ArchiveError
 * @throws StorageError `directory_locked` or `directory_unusable`
 */
export async function restoreBackup(file: string, target: RestoreTarget): Promise<RestoredBackup> {
  const { dataDirectory, logDirectory, keptFiles = [] } = target;
  const kept = [...keptFiles, dataDirectory, logDirectory, file];
  for (const directory of new Set([dataDirectory, logDirectory])) await requireEmpty(directory, kept);
  const backup = await readBackup(file);
  const zxidFloor = prepareRestore(backup, target);
  const lock = await lockDirectory(dataDirectory);
  try {
    await fill(target, backup, zxidFloor);
  } finally {
    await lock.release();
  }
  return { facts: backup.facts, zxidFloor };
}

/** Turns the backup's tree into the restored one, and returns the zxid that all new writes must exceed. */
export function prepareRestore(backup: LoadedBackup, { fenceAbove, versionFences }: RestoreTarget): number {
  const { facts, tree } = backup;
  const bornMs = findBirthMs(tree) ?? facts.madeMs;
  const zxidFloor = chooseZxidFloor({ ...facts, bornMs, nowMs: Date.now(), fenceAbove });
  prepareRestoredTree(backup, versionFences);
  return zxidFloor;
}

export async function writeRestoredState(
  target: RestoreTarget,
  backup: LoadedBackup,
  zxidFloor: number,
): Promise<void> {
  const { dataDirectory, signal } = target;
  await writeDurably(join(dataDirectory, SESSION_SECRET_FILE), deriveSecret(backup));
  await writeDurably(join(dataDirectory, ZXID_FLOOR_FILE), formatZxidFloor(zxidFloor));
  await writeSnapshot({ disk: nodeDisk, dataDirectory }, takeSnapshot(backup.tree), { pace: 'foreground', signal });
}

async function requireEmpty(directory: string, kept: readonly string[]): Promise<void> {
  const names = await listDirectory(directory).catch(fallBackOn('directory_missing', []));
  const isKept = (name: string): boolean =>
    HARMLESS_NAMES.includes(name) ||
    kept.some((path) => (resolve(path) + sep).startsWith(resolve(directory, name) + sep));
  const found = names.find((name) => !isKept(name));
  if (found !== undefined) throw new ArchiveError({ code: 'target_not_empty', directory, found });
}

/** The marker file stops a coordinator from starting with an empty tree after an interrupted restore. */
async function fill(target: RestoreTarget, backup: LoadedBackup, zxidFloor: number): Promise<void> {
  const { dataDirectory } = target;
  const mark = join(dataDirectory, UNFINISHED_RESTORE_FILE);
  await writeDurably(mark, '');
  await nodeDisk.syncDirectory(dataDirectory);
  try {
    await writeRestoredState(target, backup, zxidFloor);
  } catch (error) {
    await empty(dataDirectory);
    throw error;
  }
  await rm(mark);
  await nodeDisk.syncDirectory(dataDirectory);
}

/**
 * The session secret identifies a cluster. All members that restore one backup share it, and the old cluster does not.
 * So no client can resume its session, in which it would believe in locks and data that the backup lacks.
 */
function deriveSecret({ secret, facts }: LoadedBackup): Buffer {
  return createHmac('sha256', secret ?? JSON.stringify(facts))
    .update(`restore ${facts.zxid} ${facts.madeMs}`)
    .digest();
}

async function empty(directory: string): Promise<void> {
  const ours = listSnapshots(await listDirectory(directory)).map(({ name }) => name);
  for (const name of [...ours, SESSION_SECRET_FILE, ZXID_FLOOR_FILE, UNFINISHED_RESTORE_FILE]) {
    await rm(join(directory, name), { force: true });
  }
}

function writeDurably(path: string, content: Buffer | string): Promise<void> {
  return writeFile(path, content, { flag: 'wx', mode: 0o600, flush: true });
}
