import { expect, jest, test } from '@jest/globals';
import { sleep } from '@reeve/base/timers';
import { hashBlob } from '@reeve/task-store';
import { encodeHistoryRecord, Layout, newTaskId } from '@reeve/tasks';
import { findFreshMs } from '../src/backup-schedule.ts';
import { BlobCopier } from '../src/create/blob-copier.ts';
import { copyUntilStable } from '../src/create/copy-until-stable.ts';
import { listSnapshotBlobs } from '../src/create/list-snapshot-blobs.ts';
import { toSnapshotClient } from '../src/create/snapshot-client.ts';
import { requireSuccessor } from '../src/create/take-backup.ts';
import { ObjectWriter, readBlobIndex } from '../src/repository/stored-files.ts';
import { createRepository, makeManifest } from './memory-repository.ts';

const toBlob = (id: string) => ({ id, bytes: id.length, sha256: hashBlob(id), preview: '' });

test('BlobCopier downloads only new blobs, and tells a deleted blob from a lost one', async () => {
  const { repository } = createRepository();
  const objects = await ObjectWriter.open(repository);
  await objects.add(Buffer.from('stored'));
  const requested: string[] = [];
  const downloadBlob = async ({ id }: { id: string }) => {
    requested.push(id);
    if (id === 'outage') throw new Error('history is down');
    return id === 'deleted' || id === 'lost' ? id : Buffer.from(id);
  };
  const copier = new BlobCopier(objects, new AbortController().signal);
  const copy = (use: 'live' | 'archived', ...ids: string[]) =>
    copier.copy(ids.map(toBlob), { namespace: 'default', use, source: { downloadBlob } });
  await copy('live', 'stored', 'new', 'deleted');
  expect([copier.problems, copier.deletedLive]).toEqual([[], new Set(['default/deleted'])]);
  await copy('archived', 'new', 'lost', 'outage');
  await copy('archived', 'untried');
  expect(requested).toEqual(['new', 'deleted', 'lost', 'outage']);
  expect(copier.problems).toEqual([expect.stringContaining('3 large values')]);
  const lines: string[] = [];
  for await (const page of readBlobIndex(repository, makeManifest(1, { blobs: await copier.finish() })))
    lines.push(...page.map(({ id, absent }) => `${id}: ${absent ?? 'copied'}`));
  expect(lines.join()).toBe(
    'stored: copied,new: copied,deleted: deleted,lost: missing,outage: missing,untried: missing',
  );
});

test('BlobCopier.copyPage() leaves out a run that is erased during the copy, and keeps one that has lost its blob', async () => {
  const archive = new Set(['kept', 'erased', 'lost']);
  const downloadBlob = async ({ id }: { id: string }) => {
    archive.delete('erased');
    return id === 'kept' ? Buffer.from(id) : ('deleted' as const);
  };
  const copier = new BlobCopier(await ObjectWriter.open(createRepository().repository), new AbortController().signal);
  const read = async () => ({ blobs: [...archive].map(toBlob) });
  const page = await copier.copyPage(read, { namespace: 'default', use: 'archived', source: { downloadBlob } });
  expect(page.blobs.map(({ id }) => id)).toEqual(['kept', 'lost']);
  expect(await copier.finish()).toMatchObject({ count: 1, deleted: 1 });
});

test.each([
  ['repeats a copy until nothing is deleted during it', 1_000, 10],
  ['stops retrying after a minute', 15_000, 5],
  ['gives a slow copy three attempts', 600_000, 3],
])('copyUntilStable() %s', async (_, attemptMs, expected) => {
  let attempts = 0;
  const copy = () => sleep(attemptMs).then(() => ({ gaps: ++attempts < 10 ? [`blob ${attempts}`] : [] }));
  jest.useFakeTimers();
  await Promise.all([copyUntilStable(copy), jest.runAllTimersAsync()]).finally(() => jest.useRealTimers());
  expect(attempts).toBe(expected);
});

test('listSnapshotBlobs() finds the references of a task whose records it cannot decode', async () => {
  const [layout, taskId] = [new Layout(), newTaskId(1, new Uint8Array(10))];
  const blob = toBlob(`${'a'.repeat(12)}/${taskId}.${'b'.repeat(16)}`);
  const znodes = new Map([
    [layout.blobs, encodeHistoryRecord({ tree: 'a'.repeat(12), bytes: 1 })],
    [layout.task(taskId), Buffer.from(JSON.stringify({ v: 99, work: { payloadBlob: blob } }))],
  ]);
  const snapshot = toSnapshotClient({
    read: (path) =>
      znodes.has(path) ? { data: znodes.get(path) ?? null, stat: { dataLength: 1 } as never } : undefined,
    listChildren: (path) => (layout.task(taskId) === `${path}/${taskId}` ? [taskId] : undefined),
  });
  const found: unknown[] = [];
  for await (const page of listSnapshotBlobs(snapshot, layout)) found.push(...page);
  expect(found).toEqual([blob]);
});

test('requireSuccessor() refuses another cluster, and an earlier state of the same one', () => {
  const check = (cluster: string, zxid: number) => () => requireSuccessor({ cluster, zxid }, makeManifest(5), 'there');
  expect(check('a', 5)).not.toThrow();
  expect(check('a', 4)).toThrow(/later state/);
  expect(check('b', 6)).toThrow(/another cluster/);
});

test.each([
  ['no backup', undefined, 0],
  ['a recent one', { at: 970 }, 70],
  ['an old one', { at: 900 }, 0],
  ['one from a clock that is a little ahead', { at: 1_010 }, 100],
  ['one from the far future', { at: 5_000 }, 0],
])('findFreshMs() for %s', (_, newest, ms) => {
  expect(findFreshMs(newest, 100, 1_000)).toBe(ms);
});
