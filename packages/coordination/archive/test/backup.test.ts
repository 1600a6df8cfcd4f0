import { readdirSync, readFileSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { describe, expect, test } from '@jest/globals';
import { codeOf } from '@reeve/base';
import { nodeDisk, writeSnapshot } from '@reeve/storage';
import { temporaryDirectory } from '@reeve/testkit';
import { takeSnapshot } from '@reeve/tree';
import { Span } from '@reeve/wire';
import { readBackup } from '../src/backup-reader.ts';
import { createBackup } from '../src/create-backup.ts';
import { loadState, verifyRecovery } from '../src/data-directory.ts';
import { restoreBackup } from '../src/restore-backup.ts';
import { znodeFacts } from '../src/tree-facts.ts';
import { chooseZxidFloor, toRestoredZxid } from '../src/zxid-floor.ts';
import { create, placeOf, session, WrittenLog } from './written-log.ts';

const never = new AbortController().signal;

/** Creates a data directory with a session and every type of znode. */
async function filledDirectory(): Promise<string> {
  const directory = temporaryDirectory();
  const log = await WrittenLog.open(directory);
  await log.append({ kind: 'create_session', timeoutMs: 9_000 });
  await log.append(
    create('/a', 1),
    create('/null', 2, { data: null }),
    create('/ttl', 3, { lifetime: 'ttl', ttlMs: 5_000 }),
    create('/container', 4, { lifetime: 'container' }),
    create('/e', 5, { lifetime: 'ephemeral' }),
    { kind: 'set_data', path: '/a', data: Span.of(Buffer.from('other')), version: 1 },
    { kind: 'delete', path: '/null' },
  );
  await log.close();
  writeFileSync(join(directory, 'session.secret'), Buffer.alloc(32, 7));
  return directory;
}

async function znodesOf(directory: string) {
  const { tree } = await loadState(placeOf(directory));
  return [...znodeFacts(tree, '/', 'shown')].sort((a, b) => (a.path < b.path ? -1 : 1));
}

test('loadState() forgets a snapshot whose last slice is corrupt, and replays the whole log', async () => {
  const dataDirectory = await filledDirectory();
  const expected = await znodesOf(dataDirectory);
  const { tree } = await loadState(placeOf(dataDirectory));
  await writeSnapshot({ disk: nodeDisk, dataDirectory }, takeSnapshot(tree, 1), { pace: 'foreground', signal: never });
  const file = join(dataDirectory, 'snapshot.8');
  const bytes = readFileSync(file);
  writeFileSync(file, bytes.fill(0xff, bytes.length - 24, bytes.length - 20));
  expect((await loadState(placeOf(dataDirectory))).recovered).toMatchObject({ snapshotZxid: 0, entries: 8 });
  expect(await znodesOf(dataDirectory)).toEqual(expected);
});

describe('a backup', () => {
  test('restores the same znodes, counters and sessions, with another session secret', async () => {
    const source = await filledDirectory();
    const file = join(temporaryDirectory(), 'x.backup');
    const { facts } = await createBackup(placeOf(source), file);
    expect(facts).toMatchObject({ zxid: 8, znodes: 8, sessions: 1, ephemerals: 1 });
    const target = join(temporaryDirectory(), 'new');
    await restoreBackup(file, { dataDirectory: target, logDirectory: target, signal: never });
    const isUnchanged = ({ path }: { path: string }) => !path.startsWith('/zookeeper');
    expect((await znodesOf(target)).filter(isUnchanged)).toEqual((await znodesOf(source)).filter(isUnchanged));
    const { tree } = await loadState(placeOf(target));
    expect([...tree.sessions]).toEqual([[session, 9_000]]);
    expect(readFileSync(join(target, 'session.secret'))).not.toEqual(Buffer.alloc(32, 7));
    expect(await verifyRecovery(placeOf(target))).toMatchObject({ lastZxid: toRestoredZxid(8), entries: 0 });
  });

  test('is rejected if any byte is changed or it is truncated', async () => {
    const directory = temporaryDirectory();
    const file = join(directory, 'x.backup');
    await createBackup(placeOf(await filledDirectory()), file);
    const whole = readFileSync(file);
    const damaged = join(directory, 'damaged.backup');
    for (let at = 0; at < whole.length; at += 23) {
      const changed = Buffer.from(whole);
      changed[at] = (changed[at] as number) ^ 0x10;
      for (const bytes of [changed, whole.subarray(0, at)]) {
        writeFileSync(damaged, bytes);
        const code = await readBackup(damaged).then(() => 'read', codeOf);
        expect([at, code]).toEqual([at, expect.stringMatching(/^(backup_damaged|file_unrecognised)$/)]);
      }
    }
    writeFileSync(damaged, Buffer.concat([whole, Buffer.from('x')]));
    await expect(readBackup(damaged)).rejects.toMatchObject({ code: 'backup_damaged' });
  });

  test('leaves no file behind when it fails', async () => {
    const directory = temporaryDirectory();
    await expect(createBackup(placeOf(directory), join(directory, 'x'))).rejects.toMatchObject({
      code: 'directory_foreign',
    });
    const out = join(directory, 'missing', 'x');
    await expect(createBackup(placeOf(await filledDirectory()), out)).rejects.toMatchObject({
      code: 'file_unwritable',
    });
    expect(readdirSync(directory)).toEqual([]);
  });

  test('fails for a missing directory without creating it', async () => {
    const directory = join(temporaryDirectory(), 'typo');
    await expect(loadState(placeOf(directory))).rejects.toMatchObject({ code: 'directory_missing' });
    expect(readdirSync(join(directory, '..'))).toEqual([]);
  });

  test('is consistent while a coordinator writes and purges files', async () => {
    const directory = temporaryDirectory();
    const log = await WrittenLog.open(directory, 512);
    let written = 0;
    let writing = true;
    const writer = (async () => {
      while (writing) {
        await log.append(create(`/n${written}`, written + 1));
        written += 1;
        if (written % 40 === 0) await log.snapshot((await loadState(placeOf(directory))).tree);
      }
    })();
    for (let i = 0; i < 15; i += 1) {
      const before = written;
      const { tree } = await loadState(placeOf(directory)).catch((error: unknown) => {
        if (written > 0) throw error;
        return { tree: undefined };
      });
      if (tree === undefined) continue;
      expect(tree.lastZxid).toBeGreaterThanOrEqual(before);
      expect(tree.size).toBe(4 + tree.lastZxid);
    }
    writing = false;
    await writer;
    await log.close();
  });
});

describe('chooseZxidFloor()', () => {
  const [EPOCH, HOUR, YEAR] = [2 ** 32, 3_600_000, 365 * 86_400_000];
  const backup = { zxid: 7 * EPOCH + 5, bornMs: 1_000, madeMs: YEAR, nowMs: YEAR + HOUR };

  test.each([
    ['a new cluster', { ...backup, zxid: 5, madeMs: 1_000, nowMs: 1_000 }],
    ['a cluster that is ahead of the clock', { ...backup, zxid: 900_000 * EPOCH }],
    ['a clock that is behind', { ...backup, nowMs: 0 }],
  ])('is a thousand elections above the backup of %s', (_, input) => {
    expect(chooseZxidFloor(input)).toBeGreaterThan(input.zxid + 1_000 * EPOCH);
  });

  test.each([0, YEAR, 50 * YEAR])('outgrows a million writes per second in a cluster that is %i ms old', (ageMs) => {
    for (const zxid of [5, 500_000 * EPOCH]) {
      const first = { zxid, bornMs: 1, madeMs: 1 + ageMs, nowMs: 1 + ageMs };
      expect(chooseZxidFloor({ ...first, nowMs: first.nowMs + 1_000 })).toBeGreaterThan(chooseZxidFloor(first) + 1e6);
    }
  });

  test('outgrows ten elections per hour after a year, whichever backup is restored first', () => {
    const older = { ...backup, zxid: 5, madeMs: YEAR / 2 };
    for (const [first, second] of [
      [backup, older],
      [older, backup],
    ] as const) {
      const later = { ...second, nowMs: first.nowMs + HOUR };
      expect(chooseZxidFloor(later)).toBeGreaterThan(chooseZxidFloor(first) + 10 * EPOCH);
    }
  });

  test("exceeds the operator's token, and refuses to run out of zxids", () => {
    expect(chooseZxidFloor({ ...backup, fenceAbove: 2 ** 52 })).toBeGreaterThan(2 ** 52);
    for (const input of [
      { ...backup, fenceAbove: 2 ** 53 - 1 },
      { ...backup, nowMs: 500 * YEAR },
    ]) {
      expect(() => chooseZxidFloor(input)).toThrow(expect.objectContaining({ code: 'zxids_exhausted' }));
    }
  });
});

describe('a restore', () => {
  test("writes the same state and secret on every member, without the old membership, and keeps a member's own files", async () => {
    const source = temporaryDirectory();
    const log = await WrittenLog.open(source);
    const members = Span.of(Buffer.from('server.1=old:1:2:participant\nversion=1'));
    await log.append(create('/a', 1), { kind: 'set_data', path: '/zookeeper/config', data: members, version: 1 });
    await log.close();
    const file = join(temporaryDirectory(), 'x.backup');
    await createBackup(placeOf(source), file);
    const restored = async (target: string) => {
      for (const name of ['myid', 'zoo.cfg']) writeFileSync(join(target, name), name);
      const keptFiles = [join(target, 'zoo.cfg')];
      await restoreBackup(file, { dataDirectory: target, logDirectory: target, keptFiles, signal: never });
      expect((await loadState(placeOf(target))).tree.get('/zookeeper/config')?.data).toBe('');
      const names = readdirSync(target).filter((name) => name !== 'zxid.floor');
      return Object.fromEntries(names.map((name) => [name, readFileSync(join(target, name), 'latin1')]));
    };
    const first = await restored(temporaryDirectory());
    expect(first).toMatchObject({ myid: 'myid', 'zoo.cfg': 'zoo.cfg' });
    expect(await restored(temporaryDirectory())).toEqual(first);
  });

  test('that was interrupted prevents a coordinator from starting', async () => {
    const directory = await filledDirectory();
    writeFileSync(join(directory, 'restore.unfinished'), '');
    await expect(verifyRecovery(placeOf(directory))).rejects.toMatchObject({ code: 'restore_unfinished' });
  });

  test('fails if the data or log directory is not empty', async () => {
    const file = join(temporaryDirectory(), 'x.backup');
    await createBackup(placeOf(await filledDirectory()), file);
    const full = await filledDirectory();
    const empty = temporaryDirectory();
    for (const place of [
      { dataDirectory: full, logDirectory: empty },
      { dataDirectory: empty, logDirectory: full },
    ]) {
      const refused = restoreBackup(file, { ...place, signal: never });
      await expect(refused).rejects.toMatchObject({ code: 'target_not_empty', facts: { directory: full } });
    }
    expect(readdirSync(empty)).toEqual([]);
  });

  test('that is aborted leaves the directory empty', async () => {
    const file = join(temporaryDirectory(), 'x.backup');
    await createBackup(placeOf(await filledDirectory()), file);
    const target = temporaryDirectory();
    const aborted = AbortSignal.abort();
    await expect(
      restoreBackup(file, { dataDirectory: target, logDirectory: target, signal: aborted }),
    ).rejects.toThrow();
    expect(readdirSync(target)).toEqual([]);
  });
});
