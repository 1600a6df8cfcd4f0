import { totalmem } from 'node:os';
import { getHeapStatistics } from 'node:v8';
import { cgroupLimitBytes, readDiskSpace, readKernelFile } from '@reeve/base/platform';
import type { DiskSpace } from './capacity.ts';

/** The most memory that this process can use, and what imposes the limit. */
export interface MemoryLimit {
  readonly bytes: number;
  readonly source: 'machine' | 'container' | 'ulimit' | 'setting';
}

/** The measurements that back-pressure depends on. */
export interface Machine {
  memoryLimit(): MemoryLimit;
  heap(): { readonly usedBytes: number; readonly limitBytes: number };
  /** Undefined if the file system does not report its size. */
  diskSpace(directory: string): Promise<DiskSpace | undefined>;
}

export const thisMachine: Machine = {
  memoryLimit: () =>
    findSmallestLimit([
      { source: 'machine', bytes: totalmem() },
      { source: 'container', bytes: cgroupLimitBytes() },
      {
        source: 'ulimit',
        bytes: parseUlimit(readKernelFile('/proc/self/limits'), readKernelFile('/proc/self/status')),
      },
    ]),
  heap() {
    const { used_heap_size: usedBytes, heap_size_limit: limitBytes } = getHeapStatistics();
    return { usedBytes, limitBytes };
  },
  async diskSpace(directory) {
    const found = await readDiskSpace(directory).catch(() => undefined);
    return found?.totalBytes === 0 ? undefined : found;
  },
};

/** Ignores a limit of 0, which is not set. */
export function findSmallestLimit(limits: readonly [MemoryLimit, ...MemoryLimit[]]): MemoryLimit {
  return limits.reduce((smallest, limit) => (limit.bytes > 0 && limit.bytes < smallest.bytes ? limit : smallest));
}

/**
 * Returns the memory that `ulimit -d` and `ulimit -v` allow, from `/proc/self/limits` and `/proc/self/status`. Address
 * space that the runtime has only reserved counts towards both: V8 reserves 512 MiB of data for compiled code.
 */
export function parseUlimit(limits: string, status: string): number {
  const limit = (name: string) => Number(new RegExp(`^Max ${name} +(\\d+)`, 'm').exec(limits)?.[1] ?? Infinity);
  const size = (name: string) => Number(new RegExp(`^${name}:\\s+(\\d+) kB`, 'm').exec(status)?.[1] ?? 0) * 1024;
  return size('RssAnon') + Math.min(limit('data size') - size('VmData'), limit('address space') - size('VmSize'));
}
