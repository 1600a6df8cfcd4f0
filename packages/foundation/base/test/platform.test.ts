import { spawn } from 'node:child_process';
import { once } from 'node:events';
import { expect, test } from '@jest/globals';
import { isDsyncDurable, memoryLimitBytes, readDiskSpace, requirePosix, signalGroup } from '../src/system/platform.ts';

const GIB = 2 ** 30;
const unsupported = expect.objectContaining({
  facts: { code: 'platform_unsupported', advice: expect.stringContaining('WSL or Docker') },
});

test('requirePosix() refuses only Windows', () => {
  expect(() => requirePosix('reeve worker', 'win32')).toThrow(unsupported);
  expect(() => requirePosix('reeve worker', 'linux')).not.toThrow();
  expect(() => requirePosix('reeve worker', 'darwin')).not.toThrow();
});

test('isDsyncDurable() trusts O_DSYNC only on Linux', () => {
  const platforms = ['linux', 'darwin', 'freebsd', 'win32'] as const;
  expect(platforms.filter((platform) => isDsyncDurable(platform))).toEqual(['linux']);
});

test('signalGroup() kills the children of the leader, and accepts a group that has exited', async () => {
  const leader = spawn('/bin/sh', ['-c', 'sleep 60 & echo started; wait'], { detached: true });
  await once(leader.stdout, 'data');
  signalGroup(leader.pid, 'SIGKILL');
  // The event waits for the child too, because it shares the output pipe.
  expect(await once(leader, 'close')).toEqual([null, 'SIGKILL']);
  expect(() => signalGroup(leader.pid, 'SIGKILL')).not.toThrow();
});

test('signalGroup() fails on Windows instead of leaving the process running', () => {
  expect(() => signalGroup(undefined, 'SIGKILL', 'win32')).toThrow(unsupported);
});

test.each([
  ['the limit of a container', 2 * GIB, 2 * GIB],
  ["the machine's memory without a cgroup", Number.POSITIVE_INFINITY, 64 * GIB],
  ["the machine's memory under a higher limit", 128 * GIB, 64 * GIB],
])('memoryLimitBytes() returns %s', (_, container, expected) => {
  expect(memoryLimitBytes(container, 64 * GIB)).toBe(expected);
});

test('readDiskSpace() counts in fragments, which are smaller than the transfer size on virtiofs', async () => {
  const virtiofs = async () => ({ bsize: 2 ** 20, frsize: 4_096, blocks: 2 ** 20, bavail: 2 ** 18 });
  expect(await readDiskSpace('/data', virtiofs)).toEqual({ totalBytes: 4 * GIB, freeBytes: GIB });
});
