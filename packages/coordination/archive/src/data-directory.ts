import { readdir, stat } from 'node:fs/promises';
import { join } from 'node:path';
import { type Backoff, backoffMs, codeOf, type Logger, messageOf } from '@reeve/base';
import { sleep } from '@reeve/base/timers';
import {
  EPOCHS_FILE,
  nodeDisk,
  type Recovered,
  type RecoverySink,
  readStorage,
  SESSION_SECRET_FILE,
  StorageError,
  type StorageLocation,
  selectContents,
} from '@reeve/storage';
import { apply, decodeTxn, replayObserver, SnapshotLoader, Tree } from '@reeve/tree';
import { Reader } from '@reeve/wire';
import { ArchiveError } from './archive-error.ts';

/** The directories of a coordinator, which may be running. */
export interface DataDirectories {
  readonly dataDirectory: string;
  /** Often the same as `dataDirectory`. */
  readonly logDirectory: string;
  readonly logger: Logger;
}

export interface LoadedState {
  readonly tree: Tree;
  readonly recovered: Recovered;
}

const ATTEMPTS_MAX = 8;
const RETRY_BACKOFF: Backoff = { baseMs: 50, factor: 2, ceilingMs: 2_000, jitter: 0.2 };

/**
 * Loads the state as of the last complete log batch, or as of `untilZxid`. Safe while the coordinator is running: it
 * retries if files change during the read.
 *
 * @throws ArchiveError or StorageError
 */
export async function loadState(directories: DataDirectories, untilZxid?: number): Promise<LoadedState> {
  return retryWhileChanging(directories, async (storage) => {
    const tree = new Tree();
    const { recovered } = await readStorage(storage, treeSink(tree), untilZxid);
    return { tree, recovered };
  });
}

/**
 * Verifies the files as a startup would, without building the tree.
 *
 * @throws ArchiveError or StorageError
 */
export async function verifyRecovery(directories: DataDirectories): Promise<Recovered> {
  return retryWhileChanging(directories, async (storage) => (await readStorage(storage, discardingSink)).recovered);
}

/** Checks that the directory belongs to a coordinator. @throws ArchiveError */
export async function requireDataDirectory({ dataDirectory, logDirectory }: DataDirectories): Promise<void> {
  const names = await listDirectory(dataDirectory);
  const { snapshots, segments } = selectContents(names, await listDirectory(logDirectory));
  const marks = [SESSION_SECRET_FILE, EPOCHS_FILE, 'version-2'];
  if (snapshots.length + segments.length > 0 || marks.some((mark) => names.includes(mark))) return;
  const what = names.length === 0 ? 'it is empty' : 'it contains no snapshot or transaction log';
  throw new ArchiveError({ code: 'directory_foreign', directory: dataDirectory, what });
}

/** Lists a directory. @throws ArchiveError */
export async function listDirectory(directory: string): Promise<readonly string[]> {
  try {
    return await readdir(directory);
  } catch (error) {
    if (codeOf(error) === 'ENOENT') {
      throw new ArchiveError({ code: 'directory_missing', directory }, { cause: error });
    }
    throw new ArchiveError({ code: 'file_unreadable', file: directory, reason: messageOf(error) }, { cause: error });
  }
}

/** Retries a read whose failure may have been caused by concurrent writes. */
async function retryWhileChanging<T>(
  directories: DataDirectories,
  read: (storage: StorageLocation) => Promise<T>,
): Promise<T> {
  await requireDataDirectory(directories);
  const storage = { ...directories, disk: nodeDisk };
  for (let attempt = 1; ; attempt += 1) {
    const before = await fingerprint(directories);
    try {
      return await read(storage);
    } catch (error) {
      if (!mayBeTransient(error) || (await fingerprint(directories)) === before) throw error;
      if (attempt === ATTEMPTS_MAX) throw unsettled(directories, error);
    }
    await sleep(backoffMs(RETRY_BACKOFF, attempt, Math.random));
  }
}

/** A missing file may have been purged, and apparent corruption may be a write in progress. */
function mayBeTransient(error: unknown): boolean {
  if (codeOf(error) === 'ENOENT') return true;
  return error instanceof StorageError && (error.code === 'log_corrupt' || error.code === 'log_missing');
}

function unsettled({ dataDirectory: directory }: DataDirectories, cause: unknown): ArchiveError {
  return new ArchiveError({ code: 'directory_unsettled', directory, reason: messageOf(cause) }, { cause });
}

/** The names, sizes and modification times of all files, for detecting concurrent writes. */
async function fingerprint({ dataDirectory, logDirectory }: DataDirectories): Promise<string> {
  const lines: string[] = [];
  for (const directory of new Set([dataDirectory, logDirectory])) {
    for (const name of await readdir(directory)) {
      const facts = await stat(join(directory, name)).catch(() => undefined);
      lines.push(`${directory} ${name} ${facts?.size} ${facts?.mtimeMs}`);
    }
  }
  return lines.sort().join('\n');
}

function treeSink(tree: Tree): RecoverySink {
  const reader = new Reader();
  return {
    async snapshot(_zxid, slices) {
      const loader = new SnapshotLoader(tree);
      try {
        for await (const slice of slices) loader.take(slice);
        loader.finish();
      } finally {
        loader.close();
      }
    },
    entries(entries) {
      for (const { zxid, payload } of entries) {
        const { txn, ...origin } = decodeTxn(reader.reset(payload));
        apply(tree, { ...origin, zxid }, txn, replayObserver);
      }
    },
  };
}

const discardingSink: RecoverySink = {
  async snapshot(_zxid, slices) {
    for await (const slice of slices) void slice;
  },
  entries: () => undefined,
};
