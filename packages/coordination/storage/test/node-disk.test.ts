import { chmodSync, existsSync, statSync, writeFileSync } from 'node:fs';
import { mkdtemp, readdir, rm, symlink } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { afterEach, beforeEach, describe, expect, test } from '@jest/globals';
import { lockDirectory } from '../src/directory-lock.ts';
import { nodeDisk, unsyncedDisk } from '../src/disk.ts';
import { entry, opened, settingsOf, zxids } from './fixtures.ts';

/** On some file systems, Node's recursive `mkdir` never returns. */
const REFUSED_MS_MAX = 10_000;

const hopeless = ['/dev/null/data', '/dev/null', ...(existsSync('/proc/self') ? ['/proc/x', '/proc/x/data'] : [])];

let location: string;
beforeEach(async () => {
  location = await mkdtemp(join(tmpdir(), 'reeve-storage-'));
});
afterEach(() => rm(location, { recursive: true, force: true }));

describe.each([
  ['the disk', nodeDisk],
  ['the disk without syncs', unsyncedDisk],
] as const)('on %s', (_name, disk) => {
  test('recovers from several segments and a snapshot', async () => {
    const settings = settingsOf(disk, { dataDirectory: join(location, 'data'), logDirectory: join(location, 'log') });
    const first = await opened(settings);
    for (let zxid = 1; zxid <= 100; zxid += 1) {
      first.storage.append([entry(zxid, 'x'.repeat(200))]);
      if (zxid % 7 === 0) await first.log.settled(zxid);
    }
    await first.log.settled(100);
    await first.storage.snapshot({ zxid: 90, slices: [Buffer.from('ninety')], lastZxidSeen: () => 100 });
    await first.storage.close();
    const second = await opened(settings);
    await second.storage.close();
    expect(second.snapshot).toEqual({ zxid: 90, slices: ['ninety'] });
    expect(zxids(second.entries)).toEqual([91, 92, 93, 94, 95, 96, 97, 98, 99, 100]);
    expect((await readdir(join(location, 'log'))).filter((name) => !/^log\.[0-9a-f]+$/.test(name))).toEqual([]);
  });
});

test('supports truncation and snapshot installation', async () => {
  const settings = settingsOf(nodeDisk, { dataDirectory: join(location, 'data'), logDirectory: join(location, 'log') });
  const first = await opened(settings);
  first.storage.append(Array.from({ length: 100 }, (_, i) => entry(i + 1, 'x'.repeat(100))));
  await first.storage.truncate(42);
  await first.storage.close();
  const second = await opened(settings);
  expect(zxids(second.entries)).toEqual(Array.from({ length: 42 }, (_, i) => i + 1));
  const incoming = second.storage.install(77);
  for (const text of ['seventy', 'seven']) await incoming.take(Buffer.from(text));
  await incoming.finish(77);
  await second.storage.close();
  const third = await opened(settings);
  await third.storage.close();
  expect([third.snapshot, third.entries]).toEqual([{ zxid: 77, slices: ['seventy', 'seven'] }, []]);
  expect([await readdir(join(location, 'data')), await readdir(join(location, 'log'))]).toEqual([['snapshot.4d'], []]);
});

describe('lockDirectory()', () => {
  test("makes a coordinator's directory and its files private", async () => {
    const paths = [location, join(location, 'log.1'), join(location, 'session.secret')];
    for (const path of paths.slice(1)) writeFileSync(path, '');
    for (const path of paths) chmodSync(path, 0o755);
    await (await lockDirectory(location)).release();
    expect(paths.map((path) => statSync(path).mode & 0o077)).toEqual([0, 0, 0]);
  });

  test('excludes other owners until it is released', async () => {
    const lock = await lockDirectory(location);
    await expect(lockDirectory(location)).rejects.toMatchObject({
      code: 'directory_locked',
      message: `${location} is in use by another coordinator (process ${process.pid}). Stop it or choose another dataDir.`,
    });
    await lock.release();
    const next = await lockDirectory(location);
    await next.release();
    expect(await readdir(location)).toEqual([]);
  });

  test('is granted to at most one of many concurrent contenders', async () => {
    const outcomes = await Promise.allSettled(Array.from({ length: 4 }, () => lockDirectory(location)));
    const locks = outcomes.flatMap((outcome) => (outcome.status === 'fulfilled' ? [outcome.value] : []));
    expect(locks.length).toBeLessThanOrEqual(1);
    for (const lock of locks) await lock.release();
  });

  test('works with paths longer than the socket path limit', async () => {
    const deep = join(location, 'd'.repeat(120));
    const lock = await lockDirectory(deep);
    await expect(lockDirectory(deep)).rejects.toMatchObject({ code: 'directory_locked' });
    await lock.release();
  });

  test('creates missing ancestors, even concurrently', async () => {
    const deep = join(location, 'a', 'b', 'c');
    const [first, second] = [join(deep, 'data'), join(deep, 'log')];
    const locks = await Promise.all([lockDirectory(first), lockDirectory(second)]);
    for (const lock of locks) await lock.release();
    expect(await readdir(deep)).toEqual(['data', 'log']);
  });

  test.each(hopeless)(
    '%s, which cannot be a directory, is refused with the reason',
    async (directory) => {
      await expect(lockDirectory(directory)).rejects.toMatchObject({
        code: 'directory_unusable',
        message: expect.stringMatching(
          /^Cannot use \/\S+ as a data directory: E\w+: .*\. Make it writable for this user/,
        ),
      });
    },
    REFUSED_MS_MAX,
  );

  test('rejects a dangling symlink', async () => {
    const link = join(location, 'link');
    await symlink(join(location, 'nowhere', 'data'), link);
    await expect(lockDirectory(link)).rejects.toMatchObject({ code: 'directory_unusable' });
  });
});
