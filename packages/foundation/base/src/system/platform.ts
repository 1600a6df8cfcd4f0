/** The differences between operating systems. Functions take the platform as an argument so that tests can vary it. */

import { readFileSync } from 'node:fs';
import { statfs } from 'node:fs/promises';
import { totalmem, userInfo } from 'node:os';
import { CodedError, ignoreCodes } from '../errors.ts';
import { findCgroupLimitBytes } from './cgroup.ts';

export interface PlatformFacts {
  readonly code: 'platform_unsupported';
  readonly advice: string;
}

/** A feature cannot work on this operating system. */
export class PlatformError extends CodedError<PlatformFacts> {}

/**
 * Refuses a feature that needs process groups, Unix sockets or directory syncs. Windows has none of them.
 *
 * @throws PlatformError
 */
export function requirePosix(feature: string, platform: NodeJS.Platform = process.platform): void {
  if (platform !== 'win32') return;
  const advice = 'Run it in WSL or Docker. On Windows, applications can submit tasks and use runWorker().';
  throw new PlatformError({ code: 'platform_unsupported', advice }, `${feature} is not supported on Windows.`);
}

/**
 * Whether a write to a file opened with `O_DSYNC` survives a power failure. On macOS it stays in the drive's cache,
 * which only `F_FULLFSYNC` flushes; Node's `fdatasync` and `fsync` use that call there.
 */
export function isDsyncDurable(platform: NodeJS.Platform = process.platform): boolean {
  return platform === 'linux';
}

export interface DiskSpace {
  readonly totalBytes: number;
  /** Available without privileges. */
  readonly freeBytes: number;
}

type BlockCounts = Readonly<Record<'blocks' | 'bavail' | 'bsize', number> & { frsize?: number }>;

/** Measures the file system of a directory. */
export async function readDiskSpace(
  directory: string,
  count: (directory: string) => Promise<BlockCounts> = statfs,
): Promise<DiskSpace> {
  // `bsize` is only the transfer size, which is 256 blocks on virtiofs. Node.js reports `frsize` since 26.1.
  const { blocks, bavail, bsize, frsize = bsize } = await count(directory);
  return { totalBytes: blocks * frsize, freeBytes: Math.max(0, bavail) * frsize };
}

/**
 * Sends a signal to the process group that `pid` leads. A group that has exited is not an error.
 *
 * @throws PlatformError on Windows, where the signal would reach no process
 */
export function signalGroup(
  pid: number | undefined,
  signal: NodeJS.Signals,
  platform: NodeJS.Platform = process.platform,
): void {
  requirePosix('Stopping a process group', platform);
  if (pid === undefined) return;
  try {
    process.kill(-pid, signal);
  } catch (error) {
    // macOS reports EPERM for a group that has only zombies left.
    ignoreCodes('ESRCH', 'EPERM')(error);
  }
}

/** The memory that this process and its children may use: the limit of its cgroups, or else the machine's memory. */
export function memoryLimitBytes(cgroup = cgroupLimitBytes(), machine = totalmem()): number {
  return Math.min(cgroup, machine);
}

/** The memory limit of this process's container, pod or systemd slice. Infinity if there is none. */
export function cgroupLimitBytes(): number {
  return findCgroupLimitBytes(readKernelFile);
}

/** Reads a file under `/proc` or `/sys`. It is empty on a system that lacks or hides the file. */
export function readKernelFile(path: string): string {
  try {
    return readFileSync(path, 'utf8');
  } catch {
    return '';
  }
}

/** The name of the process owner, or the uid if it has no name, as in some containers. */
export function userName(): string {
  try {
    return userInfo().username;
  } catch {
    return String(process.getuid?.() ?? 'unknown');
  }
}
