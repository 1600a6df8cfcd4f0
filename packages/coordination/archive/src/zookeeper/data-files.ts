import { join } from 'node:path';
import { codeOf } from '@reeve/base';
import { retry } from '@reeve/base/async';
import { ArchiveError } from '../archive-error.ts';
import { listDirectory } from '../data-directory.ts';
import type { ZnodeOrigin } from './lifetimes.ts';
import { readLogFile } from './log-file.ts';
import { readSnapshotFile } from './snapshot-file.ts';

/** The type of each znode as of `lastZxid`. */
export interface ZnodeOrigins {
  readonly lastZxid: number;
  get(path: string): ZnodeOrigin | undefined;
}

/** ZooKeeper's `dataDir` and `dataLogDir`. Each contains a `version-2` directory. */
export interface ZooKeeperDirectories {
  readonly dataDirectory: string;
  readonly logDirectory: string;
}

const ATTEMPTS_MAX = 5;
const RETRY_BACKOFF = { baseMs: 100, factor: 2, ceilingMs: 2_000, jitter: 0.2 };

/**
 * Reads ZooKeeper's newest complete snapshot and the log after it. Safe while the server is running.
 *
 * @throws ArchiveError
 */
export function readZooKeeperFiles(directories: ZooKeeperDirectories): Promise<ZnodeOrigins> {
  return retry(() => readOnce(directories), {
    backoff: RETRY_BACKOFF,
    onError(error, { failures }) {
      // The server may have purged a file during the read.
      if (codeOf(error) !== 'ENOENT' || failures === ATTEMPTS_MAX) throw error;
    },
  });
}

async function readOnce(directories: ZooKeeperDirectories): Promise<ZnodeOrigins> {
  const data = await versionDirectory(directories.dataDirectory);
  const logs = await versionDirectory(directories.logDirectory);
  const { zxid: from, znodes } = await readNewestSnapshot(data);
  let lastZxid = from;
  for (const name of await logsAfter(logs, from)) {
    for await (const { zxid, changes } of readLogFile(join(logs, name))) {
      if (zxid <= from) continue;
      for (const change of changes) {
        if (change.kind === 'created') znodes.set(change.path, change.origin);
        else znodes.delete(change.path);
      }
      lastZxid = Math.max(lastZxid, zxid);
    }
  }
  return { lastZxid, get: (path) => znodes.get(path) };
}

async function versionDirectory(directory: string): Promise<string> {
  return (await listDirectory(directory)).includes('version-2') ? join(directory, 'version-2') : directory;
}

/** Skips snapshots that are incomplete because the server is writing them or crashed while doing so. */
async function readNewestSnapshot(directory: string): Promise<{ zxid: number; znodes: Map<string, ZnodeOrigin> }> {
  let damage: unknown;
  for (const { name, zxid } of numbered(await listDirectory(directory), SNAPSHOT_PATTERN).reverse()) {
    try {
      return { zxid, znodes: await readSnapshotFile(join(directory, name)) };
    } catch (error) {
      if (codeOf(error) !== 'zookeeper_data_damaged') throw error;
      damage ??= error;
    }
  }
  if (damage !== undefined) throw damage;
  const what = 'it contains no ZooKeeper snapshot';
  throw new ArchiveError({ code: 'directory_foreign', directory, what });
}

/** Lists the log files that may contain entries after a zxid, oldest first. */
async function logsAfter(directory: string, zxid: number): Promise<readonly string[]> {
  const all = numbered(await listDirectory(directory), LOG_PATTERN);
  return all.filter((_, index) => (all[index + 1]?.zxid ?? Number.POSITIVE_INFINITY) > zxid).map(({ name }) => name);
}

const SNAPSHOT_PATTERN = /^snapshot\.([0-9a-f]+)(?:\.gz|\.snappy)?$/;
const LOG_PATTERN = /^log\.([0-9a-f]+)$/;

function numbered(names: readonly string[], pattern: RegExp): { name: string; zxid: number }[] {
  return names
    .flatMap((name) => {
      const hex = pattern.exec(name)?.[1];
      return hex === undefined ? [] : [{ name, zxid: Number.parseInt(hex, 16) }];
    })
    .sort((a, b) => a.zxid - b.zxid);
}
