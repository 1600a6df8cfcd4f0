import { expect } from '@jest/globals';
import { atTestEnd } from '@reeve/testkit';
import { SqlBlobCatalog } from '../src/blobs/blob-catalog.ts';
import { openBackend } from '../src/blobs/open-backend.ts';
import { measureDatabase } from '../src/database/history-reader.ts';
import { HistoryWriter } from '../src/database/history-writer.ts';
import { type DatabaseOptions, openDatabase } from '../src/database/open-database.ts';
import { checkBackend } from './backend-contract.ts';
import { makeRun } from './runs.ts';

const BYTES = 30_000_000;

/** Checks the default store of an empty database, and how its catalog follows `retain`, erasure and the size limit. */
export async function checkBlobTables(options: DatabaseOptions): Promise<void> {
  const { driver } = await openDatabase(options);
  atTestEnd(() => driver.close());
  await checkBackend(await openBackend(driver, options, undefined), 3);
  const [catalog, writer] = [new SqlBlobCatalog(driver), new HistoryWriter(driver)];
  const runs = ['expired', 'erased', 'pruned', 'kept'].map((id, at) => {
    const run = makeRun(at + 1);
    const resultBlob = { id, bytes: BYTES, sha256: '', preview: '' };
    return {
      ...run,
      status: { ...run.status, finishedAt: 1_000 + at, resultBlob, ...(id === 'expired' && { retainMs: 0 }) },
    };
  });
  const state = { namespace: 'shop', bytes: BYTES, uploadedAt: 1, checkAt: 5, releasedAt: null, erased: 0 };
  const entries = runs.map(({ taskId, status }) => ({ ...state, taskId, id: status.resultBlob.id }));
  const taskIds = runs.map(({ taskId }) => taskId);
  // A listing can find a blob that is still being written, and its entry can come before or after that of the upload.
  const listed = entries.map((entry) => ({ ...entry, bytes: 7 }));
  await catalog.add(listed.slice(0, 2));
  await Promise.all([catalog.add(listed.slice(2, 3)), catalog.add(entries), catalog.add(entries), writer.claim()]);
  await catalog.add(listed);
  expect(await catalog.readTotals()).toEqual([{ namespace: 'shop', count: 4, bytes: 4 * BYTES, liveBytes: 4 * BYTES }]);
  await writer.insert('shop', runs);
  expect(await measureDatabase(driver)).toBeGreaterThan(4 * BYTES);
  await writer.eraseTasks('shop', taskIds.slice(1, 2));
  await writer.prune({ retainMs: 1e9, retainBytes: 1.5 * BYTES }, 1e8);
  expect([...(await catalog.listArchived('shop', taskIds))]).toEqual(['kept']);
  // A check that began before those deletions must not hide them.
  await catalog.settle(new Map(entries.map((entry) => [entry, { checkAt: 9, releasedAt: 5 }])));
  const due = await catalog.listDue(8);
  expect(Object.fromEntries(due.map(({ id, erased }) => [id, erased]))).toEqual({ expired: 1, erased: 1, pruned: 0 });
  await catalog.settle(new Map(entries.map((entry) => [entry, 'delete'])));
  expect(await catalog.listDue(8)).toHaveLength(due.length);
  await catalog.settle(new Map(due.map((entry) => [entry, 'delete'])));
  expect(await catalog.readTotals()).toEqual([{ namespace: 'shop', count: 1, bytes: BYTES, liveBytes: 0 }]);
  for await (const page of catalog.listAll()) expect(page).toMatchObject([{ id: 'kept', bytes: BYTES }]);
  await catalog.giveUp(await catalog.listNewest(5));
  expect([[...(await catalog.listGivenUp('shop', taskIds))], await catalog.listNewest(5)]).toEqual([['kept'], []]);
  await writer.eraseNamespace('shop');
  expect(await catalog.listDue(0)).toMatchObject([{ id: 'kept', erased: 1 }]);
}
