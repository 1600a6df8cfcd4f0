/*
 * Turns measurements into usage. At a usage of 1, the coordinator starts to refuse new work.
 */

import { MEBIBYTE } from '@reeve/base/units';

/** The memory of a busy process without its znodes: the runtime, and the buffers of requests, replies and the log. */
const PROCESS_BYTES = 160 * MEBIBYTE;
/** The tree addresses 16 GiB, and writes that finish work need room above the capacity. */
const CAPACITY_BYTES_MAX = 9 * 1024 * MEBIBYTE;
const DISK_RESERVE_BYTES = 256 * MEBIBYTE;
const DISK_RESERVE_SHARE_MAX = 0.1;

/** A warning is logged from this usage on. */
const WARNING_USAGE = 0.75;
/** A level is kept until the usage is this far below its threshold, so that it does not change with every write. */
const HYSTERESIS = 0.05;

export type PressureLevel = 'ok' | 'warning' | 'critical';

/** The size and the free space of a file system. */
export interface DiskSpace {
  readonly totalBytes: number;
  readonly freeBytes: number;
}

/**
 * Returns how many bytes of znodes a process accepts. The other half of its memory is for the writes that finish
 * work, for smaller namespaces, and for garbage.
 */
export function toCapacityBytes(memoryLimitBytes: number): number {
  const bytes = Math.max((memoryLimitBytes - PROCESS_BYTES) / 2, memoryLimitBytes / 16);
  return Math.floor(Math.min(bytes, CAPACITY_BYTES_MAX));
}

/** Returns the free space to keep: room for the next snapshot, and for the log of the work that is under way. */
export function toReserveBytes({ totalBytes }: DiskSpace, footprintBytes: number): number {
  return Math.floor(footprintBytes + Math.min(DISK_RESERVE_BYTES, totalBytes * DISK_RESERVE_SHARE_MAX));
}

/** The warning starts at twice the reserve. At half of it, new work is refused for all namespaces. */
export function toDiskUsage(freeBytes: number, reserveBytes: number): number {
  if (reserveBytes === 0) return 0;
  return freeBytes > reserveBytes ? 0.5 + (0.5 * reserveBytes) / freeBytes : 1.5 - (0.5 * freeBytes) / reserveBytes;
}

/** Sessions, watches and ephemerals are on the V8 heap. It also holds garbage, so refusal starts at 85% of its limit. */
export function toHeapUsage(usedBytes: number, limitBytes: number): number {
  return Math.max(0, (usedBytes / limitBytes - 0.6) * 4);
}

export function toLevel(usage: number, before: PressureLevel): PressureLevel {
  if (usage >= 1 - (before === 'critical' ? HYSTERESIS : 0)) return 'critical';
  return usage >= WARNING_USAGE - (before === 'ok' ? 0 : HYSTERESIS) ? 'warning' : 'ok';
}
