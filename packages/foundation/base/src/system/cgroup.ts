/*
 * Finds the memory limit that Linux control groups impose on this process. `process.constrainedMemory()` does not: it
 * ignores parent groups, such as a systemd slice or a pod, and reports version 1's soft limit, which is a reservation.
 */

import { posix } from 'node:path';

/** Returns the content of a file, or an empty string if it cannot be read. */
export type ReadFile = (path: string) => string;

type Version = 1 | 2;

interface Mount {
  /** The group that is visible at the mount point. */
  readonly root: string;
  readonly point: string;
}

const USUAL_MOUNTS = { 1: '/sys/fs/cgroup/memory', 2: '/sys/fs/cgroup' } as const;
/** Version 1 writes "no limit" as the largest signed 64-bit multiple of the page size. */
const UNLIMITED_FROM = 2 ** 62;

/** Returns the lowest limit of this process's group and its ancestors, or infinity. */
export function findCgroupLimitBytes(read: ReadFile): number {
  const groups = read('/proc/self/cgroup');
  // On a hybrid system, a controller that version 1 has is absent from version 2.
  const legacy = /^\d+:(?:[^:\n]*,)?memory(?:,[^:\n]*)?:(.*)$/m.exec(groups)?.[1];
  const group = legacy ?? /^0::(.*)$/m.exec(groups)?.[1];
  if (group === undefined) return Number.POSITIVE_INFINITY;
  const limits = findMounts(read('/proc/self/mountinfo'), legacy === undefined ? 2 : 1).flatMap((mount) =>
    legacy === undefined ? readVersion2(read, listDirectories(group, mount)) : readVersion1(read, group, mount),
  );
  return Math.min(...limits.map(Number).filter((bytes) => bytes > 0 && bytes < UNLIMITED_FROM));
}

/** The kernel reports the limit of all ancestors, including those outside the container. */
function readVersion1(read: ReadFile, group: string, mount: Mount): readonly string[] {
  // Some runtimes mount the container's group, and still report its path on the host.
  const directory = [...listDirectories(group, mount), mount.point].find(
    (candidate) => read(`${candidate}/memory.limit_in_bytes`) !== '',
  );
  if (directory === undefined) return [];
  const inherited = /^hierarchical_memory_limit (\d+)$/m.exec(read(`${directory}/memory.stat`))?.[1] ?? '';
  return [read(`${directory}/memory.limit_in_bytes`), inherited];
}

/** `memory.high` counts, because the kernel stalls a process for as long as it is above it. */
function readVersion2(read: ReadFile, directories: readonly string[]): readonly string[] {
  return directories.flatMap((directory) => [read(`${directory}/memory.max`), read(`${directory}/memory.high`)]);
}

/** The directories of a group and its visible ancestors, innermost first. None if the mount shows other groups. */
function listDirectories(group: string, { root, point }: Mount): readonly string[] {
  const split = (path: string) => path.split('/').filter((name) => name !== '');
  const [names, hidden] = [split(group), split(root)];
  const visible = names.slice(hidden.length);
  if (hidden.some((name, index) => name !== names[index]) || visible.includes('..')) return [];
  return [...visible.map((_, index) => posix.join(point, ...visible.slice(0, visible.length - index))), point];
}

/** Parses `/proc/self/mountinfo`, whose format is in proc_pid_mountinfo(5). */
function findMounts(mountinfo: string, version: Version): readonly Mount[] {
  const decode = (path: string) =>
    path.replaceAll(/\\([0-7]{3})/g, (_, octal: string) => String.fromCodePoint(Number.parseInt(octal, 8)));
  const mounts = mountinfo.split('\n').flatMap((line) => {
    const [place = '', system = ''] = line.split(' - ');
    const [, , , root = '', point = ''] = place.split(' ');
    const [type, , options = ''] = system.split(' ');
    const hasMemory = version === 2 ? type === 'cgroup2' : type === 'cgroup' && options.split(',').includes('memory');
    return hasMemory ? [{ root: decode(root), point: decode(point) }] : [];
  });
  return mounts.length > 0 ? mounts : [{ root: '/', point: USUAL_MOUNTS[version] }];
}
