import { beforeAll, expect, test } from '@jest/globals';
import { silent } from '@reeve/base';
import type { Client } from '@reeve/client';
import { BLOB_STATUS, initialise, readBlobRecord, updateBlobRecord } from '@reeve/task-store';
import { encodeHistoryRecord, encodeSpec, HistoryLayout, Layout, withInput } from '@reeve/tasks';
import { atTestEnd, eventually, eventuallyPasses, temporaryDirectory } from '@reeve/testkit';
import { createBackend } from '../../../test/simulation/blobs/memory-store.ts';
import { BlobAuditor } from '../src/blobs/blob-auditor.ts';
import { type BlobBackend, createBlobId } from '../src/blobs/blob-backend.ts';
import { SqlBlobCatalog } from '../src/blobs/blob-catalog.ts';
import { BlobCollector } from '../src/blobs/blob-collector.ts';
import { toUpload } from '../src/blobs/blob-content.ts';
import { BLOB_TIMES } from '../src/blobs/blob-fate.ts';
import { BlobService, isAwaited } from '../src/blobs/blob-service.ts';
import { StoreGuard } from '../src/blobs/store-guard.ts';
import { StoreMonitor } from '../src/blobs/store-monitor.ts';
import type { Driver } from '../src/database/driver.ts';
import { HistoryWriter } from '../src/database/history-writer.ts';
import { openDatabase } from '../src/database/open-database.ts';
import { startCoordinator } from './cluster.ts';
import { makeRun } from './runs.ts';

const TREE = 'a'.repeat(12);
const WRONG = { code: 'blob_store_unusable' };

let client: Client;
let roots = 0;

beforeAll(async () => {
  ({ client } = await startCoordinator());
});

async function createDatabase(): Promise<Driver> {
  const { driver } = await openDatabase({ kind: 'sqlite', directory: temporaryDirectory(), freeBytesMin: 0 });
  atTestEnd(() => driver.close());
  return driver;
}

interface Store {
  readonly driver: Driver;
  readonly objects: Map<string, Buffer>;
  readonly bucket: string | null;
}

async function createCluster() {
  const layout = new Layout(`/guard-${++roots}`);
  await initialise(client, layout);
  await client.create(layout.blobs, encodeHistoryRecord({ tree: TREE, bytes: 0 }));
  const right: Store = { driver: await createDatabase(), objects: new Map(), bucket: null };
  /** Stands for a new process, on the right store unless `changes` say otherwise. */
  const open = (changes: Partial<Store & { backend: BlobBackend }> = {}) => {
    const { driver, objects, bucket, backend = createBackend(objects, () => {}) } = { ...right, ...changes };
    const parts = { client, root: layout.root, driver, backend, catalog: new SqlBlobCatalog(driver) };
    const guard = new StoreGuard({ ...parts, place: { bucket, description: `${bucket}` }, mayMove: true });
    return { ...parts, guard, clock: Date, logger: silent, listNamespaces: () => ['default'] };
  };
  /** Submits a task with a large payload as under version 1.2, which leaves no identity. */
  const submit = async (number: number, { driver, objects } = right) => {
    const run = makeRun(number);
    const blob = { namespace: 'default', taskId: run.taskId, id: createBlobId(TREE, run.taskId), bytes: 4 };
    const work = withInput({ kind: 'handler', handler: 'a', payload: null }, null, {
      ...blob,
      sha256: '',
      preview: '',
    });
    await client.create(`${layout.blobs}/permit-${number}`, null);
    objects.set(`default/${blob.id}`, Buffer.from('null'));
    await new SqlBlobCatalog(driver).add([{ ...blob, uploadedAt: 0, checkAt: 0, releasedAt: null, erased: 0 }]);
    await client.create(layout.task(run.taskId), encodeSpec({ ...run.spec, work }));
    return { ...blob, key: `default/${blob.id}`, run: { ...run, spec: { ...run.spec, work } } };
  };
  const readRecord = async () => (await readBlobRecord(client, layout))?.record;
  return { layout, right, open, submit, readRecord };
}

test('StoreGuard accepts any store until the first upload, and then only that one', async () => {
  const { open, submit } = await createCluster();
  const other = open({ driver: await createDatabase(), objects: new Map() });
  await other.guard.verify();
  const { guard } = open();
  await Promise.all(Array.from({ length: 16 }, () => guard.admitUpload()));
  await expect(other.guard.admitUpload()).rejects.toMatchObject(WRONG);
  await submit(1);
  await expect(open({ objects: new Map() }).guard.verify()).rejects.toMatchObject(WRONG);
  await expect(open({ driver: other.driver }).guard.verifyDatabase()).rejects.toMatchObject(WRONG);
  await open().guard.verify();
});

test('StoreGuard adopts a store without an identity only on evidence, also after a rollback', async () => {
  const { layout, open, submit, readRecord } = await createCluster();
  await submit(1);
  await submit(2);
  // Version 1.2 has run on the wrong store, and has taken an upload there.
  const wrong = { driver: await createDatabase(), objects: new Map(), bucket: null };
  await submit(3, wrong);
  for (const _upgrade of ['first', 'second']) {
    for (const changes of [wrong, { objects: new Map() }, { driver: await createDatabase() }])
      await expect(open(changes).guard.verify()).rejects.toMatchObject(WRONG);
    expect((await readRecord())?.store).toBeUndefined();
    const { guard } = open();
    await guard.verify().then(() => guard.mark());
    expect((await readRecord())?.store).toBeDefined();
    await client.setData(layout.blobs, encodeHistoryRecord({ tree: TREE, bytes: 0 }));
  }
});

test('StoreGuard searches the tasks only once after a first upload has failed, unless version 1.2 takes one', async () => {
  const { layout, open, submit, readRecord } = await createCluster();
  await client.create(`${layout.blobs}/permit`, null);
  await open().guard.verify();
  // Only a search would find this task, and refuse the store.
  await submit(1, { driver: await createDatabase(), objects: new Map(), bucket: null });
  await open().guard.verify();
  await client.setData(layout.blobs, encodeHistoryRecord({ ...(await readRecord()), tree: TREE, bytes: 4 }));
  await expect(open().guard.verify()).rejects.toMatchObject(WRONG);
});

test('StoreGuard lets blobs move to a bucket and to a copy of it, and stops the processes of the old place', async () => {
  const { right, open, submit } = await createCluster();
  const [local, first] = [open(), open({ bucket: 's3://first' })];
  await local.guard.admitUpload();
  await submit(1);
  await first.guard.verify();
  await expect(local.guard.verify()).rejects.toMatchObject(WRONG);
  const partial = new Map(right.objects);
  await submit(2);
  await expect(open({ bucket: 's3://second', objects: partial }).guard.verify()).rejects.toMatchObject(WRONG);
  const unmarked = new Map([...right.objects].filter(([key]) => key.startsWith('default/')));
  await open({ bucket: 's3://second', objects: unmarked }).guard.verify();
  await expect(first.guard.verify()).rejects.toMatchObject(WRONG);
});

test('StoreGuard lets the bucket change before the first upload only while no other process runs', async () => {
  const { layout, open } = await createCluster();
  const { guard } = open({ bucket: 's3://one/right' });
  await guard.verify();
  const { folder, servers } = new HistoryLayout(layout.root);
  for (const path of [folder, servers, `${servers}/other`, `${servers}/${client.sessionId}`])
    await client.create(path, null);
  const start = () => open({ bucket: 's3://one/typo', objects: new Map() }).guard.verify();
  await expect(start()).rejects.toMatchObject(WRONG);
  await guard.verify();
  await client.delete(`${servers}/other`);
  await start();
});

test('StoreGuard keeps an empty store once an operator has accepted the loss, and then refuses the old one', async () => {
  const { layout, open, submit, readRecord } = await createCluster();
  await open().guard.admitUpload();
  await submit(1);
  await updateBlobRecord(client, layout, () => ({ accepted: 'store' }));
  const empty = { driver: await createDatabase(), objects: new Map() };
  await open(empty).guard.verify();
  expect(await readRecord()).toMatchObject({ accepted: 'blobs' });
  await open(empty).guard.verify();
  await expect(open().guard.verify()).rejects.toMatchObject(WRONG);
});

test('BlobService acknowledges no upload to a store that was swapped since the last check', async () => {
  const { right, open, submit } = await createCluster();
  const { taskId } = await submit(1);
  const context = open();
  const service = new BlobService({ ...context, times: BLOB_TIMES });
  const call = { do: 'put', namespace: 'default', taskId, ...toUpload(Buffer.from('null')) } as const;
  expect(await service.answer(call, TREE)).toMatchObject({ status: BLOB_STATUS.ok });

  const original = new Map(right.objects);
  right.objects.clear();
  await expect(service.answer(call, TREE)).rejects.toMatchObject(WRONG);
  expect(right.objects.size).toBe(0);

  // The right store, of which an expiry rule has deleted the marker.
  for (const [key, data] of original) if (!key.startsWith('_probe/')) right.objects.set(key, data);
  await context.guard.verify();
  expect(await service.answer(call, TREE)).toMatchObject({ status: BLOB_STATUS.ok });
});

test('StoreMonitor reports a swapped store, failing writes and failing transfers, and clears each', async () => {
  const { right, open, submit } = await createCluster();
  const working = createBackend(right.objects, () => {});
  const backend = { ...working };
  let now = 0;
  const context = open({ backend });
  const monitor = new StoreMonitor({ ...context, clock: { now: () => now }, onChanged: () => {} });
  const check = () => monitor.check().then(() => monitor.problem);
  await submit(1);
  expect(await check()).toBeUndefined();
  backend.get = async () => undefined;
  expect(await check()).toMatchObject({ kind: 'wrong' });
  await expect(context.guard.admitUpload()).rejects.toMatchObject(WRONG);
  Object.assign(backend, working, { put: () => Promise.reject(new RangeError('full')) });
  expect(await check()).toEqual({ kind: 'failing', message: 'full' });
  backend.put = working.put;
  expect(await check()).toBeUndefined();
  monitor.noteTransfer('get', new RangeError('denied'));
  expect(await check()).toEqual({ kind: 'failing', message: 'denied' });
  now += 30_000;
  expect(await check()).toBeUndefined();
  for (const id of ['a', 'b']) monitor.noteContent(id, 'corrupt');
  monitor.noteContent('c', 'intact');
  expect(await check()).toEqual({ kind: 'corrupt', message: 'blob a and 1 more' });
  monitor.noteContent('a', 'intact');
  expect(await check()).toEqual({ kind: 'corrupt', message: 'blob b' });
  now += 3_600_000;
  expect(await check()).toBeUndefined();
});

test('BlobCollector deletes nothing on behalf of another database', async () => {
  const { layout, right, open, submit } = await createCluster();
  await open().guard.admitUpload();
  const other = await createDatabase();
  const { taskId, key } = await submit(1, { ...right, driver: other });
  await client.delete(layout.task(taskId));
  const context = open({ driver: other });
  const reasons: unknown[] = [];
  const logger = { ...silent, warn: (facts: object) => void reasons.push(facts) };
  const collector = new BlobCollector({ ...context, logger, times: { ...BLOB_TIMES, graceMs: 0 } });
  atTestEnd(async () => collector.stop());
  await eventually(() => reasons.length === 3, { what: 'all steps have failed' });
  expect(right.objects.has(key)).toBe(true);
});

test('BlobCollector deletes the blobs of erased tasks that a restored database did not know', async () => {
  const { layout, right, open, submit } = await createCluster();
  const context = open();
  await context.guard.admitUpload();
  const [erased, deleted, live] = [await submit(1), await submit(2), await submit(3)];
  const forget = () => right.driver.transaction((sql) => sql.query('DELETE FROM reeve_blobs'));
  const awaitListing = () =>
    eventually(async () => (await context.catalog.listNewest(9)).length > 0, { what: 'the listing' });
  await forget();
  const collector = new BlobCollector({ ...context, times: { ...BLOB_TIMES, checkMsMin: 1 } });
  atTestEnd(() => collector.stop());
  await awaitListing();

  await forget();
  const paths = new HistoryLayout(layout.root);
  for (const { taskId } of [erased, deleted]) await client.delete(layout.task(taskId));
  for (const path of [paths.folder, paths.erased]) await client.create(path, null);
  // The id of the live task was erased before it was used again.
  await client.create(`${paths.erased}/1-2`, encodeHistoryRecord({ taskIds: [erased.taskId, live.taskId] }));
  collector.wake();
  await eventually(() => !right.objects.has(erased.key), { what: 'the deletion' });
  expect([deleted, live].map(({ key }) => right.objects.has(key))).toEqual([true, true]);
});

test('BlobAuditor reports live and archived tasks until their blobs are back or given up', async () => {
  const { layout, right, open, submit, readRecord } = await createCluster();
  const context = open();
  await context.guard.admitUpload();
  const [restored, truncated, archived, unused] = [await submit(1), await submit(2), await submit(3), await submit(4)];
  await submit(5);
  const writer = new HistoryWriter(right.driver);
  await writer.claim().then(() => writer.insert('default', [archived.run]));
  for (const { taskId } of [archived, unused]) await client.delete(layout.task(taskId));
  for (const { key } of [restored, archived, unused]) right.objects.delete(key);
  right.objects.set(truncated.key, Buffer.from('nu'));
  // As in an older dump.
  await right.driver.query('DELETE FROM reeve_blobs WHERE id IN (?, ?)', [restored.id, truncated.id]);
  const auditor = new BlobAuditor(context);
  atTestEnd(async () => auditor.stop());
  const reports = (...blobs: readonly { taskId: string }[]) =>
    eventuallyPasses(async () =>
      expect((await readRecord())?.lost?.taskIds ?? []).toEqual(blobs.map(({ taskId }) => taskId)),
    );
  await reports(restored, truncated, archived);
  right.objects.set(restored.key, Buffer.from('null'));
  auditor.wake();
  await reports(truncated, archived);
  expect([await isAwaited(context, truncated), await isAwaited(context, archived)]).toEqual([true, false]);
  await updateBlobRecord(client, layout, () => ({ accepted: 'blobs' }));
  await reports();
  expect([await isAwaited(context, truncated), (await readRecord())?.accepted]).toEqual([false, undefined]);
});
