import { readdir, readFile, stat } from 'node:fs/promises';
import { arch, homedir, hostname, release, type as systemName, tmpdir, totalmem } from 'node:os';
import { join } from 'node:path';
import { userName } from '@reeve/base/platform';
import { MEBIBYTE } from '@reeve/base/units';
import { listSnapshots } from '@reeve/storage';
import { VERSION } from '../version.ts';

/** The total size of the files in a directory. Files that disappear meanwhile count as 0. */
export async function directoryBytes(directory: string): Promise<number> {
  const names = await readdir(directory).catch((): string[] => []);
  const sizes = names.map((name) =>
    stat(join(directory, name)).then(
      ({ size }) => size,
      () => 0,
    ),
  );
  return (await Promise.all(sizes)).reduce((sum, size) => sum + size, 0);
}

/** The zxid of the newest snapshot in a directory, and its modification time in milliseconds since the epoch. */
export async function newestSnapshot(directory: string): Promise<{ zxid: number; writtenMs: number } | undefined> {
  const newest = listSnapshots(await readdir(directory).catch((): string[] => []))[0];
  if (newest === undefined) return undefined;
  const written = await stat(join(directory, newest.name)).catch(() => undefined);
  return written === undefined ? undefined : { zxid: newest.zxid, writtenMs: written.mtimeMs };
}

/** The open and maximum file descriptors of this process, or -1 without `/proc`. */
export async function descriptors(): Promise<{ readonly open: number; readonly max: number }> {
  try {
    const limits = await readFile('/proc/self/limits', 'utf8');
    const max = Number(/^Max open files\s+(\d+)/m.exec(limits)?.[1] ?? -1);
    return { open: (await readdir('/proc/self/fd')).length, max };
  } catch {
    return { open: -1, max: -1 };
  }
}

/** The output of `envi`, with ZooKeeper's property names where they apply. */
export function environment(): Record<string, string> {
  const { heapUsed, heapTotal } = process.memoryUsage();
  return {
    'zookeeper.version': VERSION,
    'host.name': hostname(),
    'node.version': process.version,
    'java.io.tmpdir': tmpdir(),
    'os.name': systemName(),
    'os.arch': arch(),
    'os.version': release(),
    'user.name': userName(),
    'user.home': homedir(),
    'user.dir': process.cwd(),
    'os.memory.free': `${Math.round((heapTotal - heapUsed) / MEBIBYTE)}MB`,
    'os.memory.max': `${Math.round(totalmem() / MEBIBYTE)}MB`,
    'os.memory.total': `${Math.round(heapTotal / MEBIBYTE)}MB`,
  };
}
