import { expect, test } from '@jest/globals';
import { collect } from '@reeve/history/backup';
import { hashBlob } from '@reeve/task-store';
import { seededRandom } from '@reeve/testkit';
import { LOCK_EXPIRY_MS, RepositoryLock, withBackupLock } from '../src/repository/locks.ts';
import { decodeManifest, encodeManifest, sortBackups } from '../src/repository/manifest.ts';
import { pruneBackups, selectExpired } from '../src/repository/prune.ts';
import { openRepository, type Repository } from '../src/repository/repository.ts';
import { FileWriter, ObjectWriter, readFile, readLines } from '../src/repository/stored-files.ts';
import { findBackup, verifyBackup } from '../src/repository/verify.ts';
import { StageProgress } from '../src/stage-progress.ts';
import { addBackup, createRepository, makeManifest } from './memory-repository.ts';

const options = { signal: new AbortController().signal, progress: new StageProgress() };
const toListed = (n: number, changes = {}) =>
  decodeManifest(makeManifest(n).id, encodeManifest(makeManifest(n, changes)));
const verify = async (repository: Repository, id?: string) =>
  (await verifyBackup(repository, await findBackup(repository, id), options)).damage;

test('decodeManifest() never takes a changed, truncated, renamed or newer manifest for a backup', () => {
  const manifest = makeManifest(1, { problems: ['It lacks a release'] });
  const text = encodeManifest(manifest).toString();
  const decode = (changed: string, id = manifest.id) => decodeManifest(id, Buffer.from(changed));
  expect(decode(text)).toEqual({ id: manifest.id, state: 'incomplete', manifest });
  expect(decode(text.replace('"It lacks a release"', ''))).toMatchObject({
    reason: expect.stringContaining('checksum'),
  });
  expect(decode(text.replace('"format":1', '"format":2'))).toMatchObject({
    reason: expect.stringContaining('later version'),
  });
  expect(decode(text, 'other').state).toBe('damaged');
  for (let length = 0; length < text.length - 1; length += 1)
    expect(decode(text.slice(0, length)).state).toBe('damaged');
});

test('sortBackups() follows the zxids when a clock was wrong, and places a damaged backup by its id', () => {
  const damaged = { id: makeManifest(8).id, state: 'damaged', reason: '' } as const;
  const [future, newest] = [toListed(7, { zxid: 1 }), toListed(2)];
  expect(sortBackups([future, damaged, newest])).toEqual([damaged, newest, future]);
});

test('findBackup() does not fall back when the newest backup is damaged', async () => {
  const { repository, files } = createRepository();
  await expect(findBackup(repository, undefined)).rejects.toMatchObject({ code: 'not_found' });
  const [older, newer] = [await addBackup(repository, 1, []), await addBackup(repository, 2, [])];
  files.set(`backups/${newer.id}.json`, Buffer.from('{'));
  await expect(findBackup(repository, undefined)).rejects.toMatchObject({ code: 'backup_damaged' });
  expect(await findBackup(repository, ` ${older.id}.json\r\n`)).toEqual(older);
});

test.each(['', ' ', '-', 'gs://bucket', 'https://user:secret@example.com/a'])('openRepository() refuses %j', (text) => {
  expect(() => openRepository(text, '--to')).toThrow(/^--to must be a directory or an s3:\/\/ URL(?!.*secret)/);
});

test('a file of several parts is read back, with the lines that span them', async () => {
  const { repository } = createRepository();
  const writer = new FileWriter(await ObjectWriter.open(repository));
  const lines = ['a', 'é'.repeat(4_500_000), 'b\nc'].map((text) => ({ text }));
  for (const line of lines) await writer.writeLine(line);
  const file = await writer.finish();
  expect(file).toMatchObject({ bytes: (await collect(readFile(repository, file))).length, parts: { length: 2 } });
  const read: unknown[] = [];
  for await (const page of readLines(readFile(repository, file), 2)) read.push(...page);
  expect(JSON.stringify(read) === JSON.stringify(lines)).toBe(true);
});

test('verifyBackup() names the missing and the corrupt objects', async () => {
  const { repository, files } = createRepository();
  await addBackup(repository, 1, ['a', 'b', 'c']);
  files.delete(`objects/${hashBlob('a')}`);
  files.set(`objects/${hashBlob('b')}`, files.get(`objects/${hashBlob('c')}`) as Buffer);
  expect((await verify(repository)).toSorted()).toEqual([
    `objects/${hashBlob('b')} in memory is corrupt`,
    `objects/${hashBlob('a')} in memory is missing`,
  ]);
});

test('selectExpired() keeps the newest complete backups behind any number of incomplete ones', () => {
  const backups = [7, 6, 5, 4, 3, 2].map((n) => toListed(n, { problems: n > 4 ? ['lacks'] : [] }));
  expect(selectExpired(backups, 2)).toEqual([5, 2].map((n) => makeManifest(n).id));
});

test('pruneBackups() deletes only the objects that no kept backup uses', async () => {
  const { repository, files } = createRepository();
  const { id } = await addBackup(repository, 1, ['old', 'shared']);
  await addBackup(repository, 2, ['shared', 'new']);
  files.set('objects/README', Buffer.from('not ours'));
  expect(await pruneBackups(repository, { keep: 1, ...options })).toEqual({ deleted: [id], deletedObjects: 3 });
  expect([files.has(`objects/${hashBlob('old')}`), files.has('objects/README')]).toEqual([false, true]);
  expect(await verify(repository)).toEqual([]);
});

test.each(['manifest', 'index'])(
  'pruneBackups() deletes no object if the %s of a kept backup is damaged',
  async (part) => {
    const { repository, files } = createRepository();
    const { id, blobs } = await addBackup(repository, 1, ['a']);
    files.set(part === 'index' ? `objects/${blobs.index.parts[0]}` : `backups/${id}.json`, Buffer.from('?'));
    await expect(pruneBackups(repository, { keep: 1, ...options })).rejects.toMatchObject({ code: 'backup_damaged' });
    expect(files.has(`objects/${hashBlob('a')}`)).toBe(true);
  },
);

test('a prune never breaks a backup that runs beside it, in any order of their requests', async () => {
  const outcomes = new Set<string>();
  for (let seed = 1; seed <= 40; seed += 1) {
    const random = seededRandom(seed);
    const pause = async (turnsMax: number) => {
      for (let turns = Math.floor(random() * turnsMax); turns > 0; turns -= 1) await new Promise(setImmediate);
    };
    const { repository } = createRepository(() => pause(8));
    await addBackup(repository, 1, ['reused']);
    await addBackup(repository, 2, []);
    const [pruned, taken] = await Promise.all([
      pruneBackups(repository, { keep: 1, ...options }),
      pause(60).then(() =>
        withBackupLock(repository, { ...options, pollMs: 1 }, () => addBackup(repository, 3, ['reused'])),
      ),
    ]);
    expect({ seed, damage: await verify(repository, taken.id) }).toEqual({ seed, damage: [] });
    outcomes.add(pruned.postponedBy === undefined ? 'pruned' : 'postponed');
  }
  expect(outcomes.size).toBe(2);
});

test('a holder gives its lock up before a prune ignores it', async () => {
  const { repository, files } = createRepository();
  await addBackup(repository, 1, []);
  let now = 0;
  const clock = { now: () => now };
  await RepositoryLock.hold(repository, { kind: 'backup', clock }, async (lock) => {
    now = LOCK_EXPIRY_MS / 2;
    expect(() => lock.check()).toThrow(/could not renew/);
    expect(await pruneBackups(repository, { keep: 1, clock, ...options })).toHaveProperty('postponedBy');
    now = LOCK_EXPIRY_MS;
    expect(await pruneBackups(repository, { keep: 1, clock, ...options })).not.toHaveProperty('postponedBy');
    expect([...files.keys()].filter((key) => key.startsWith('locks/'))).toEqual([]);
  });
});
