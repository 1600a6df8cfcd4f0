import { expect } from '@jest/globals';
import type { ExportedRun, HistoryCalls } from '@reeve/task-index';
import { HistoryRestore } from '../src/backup/history-restore.ts';
import { readBlob } from '../src/blobs/blob-backend.ts';
import { SqlBlobCatalog } from '../src/blobs/blob-catalog.ts';
import { openBackend } from '../src/blobs/open-backend.ts';
import type { Driver } from '../src/database/driver.ts';
import { HistoryReader } from '../src/database/history-reader.ts';
import { HistoryWriter } from '../src/database/history-writer.ts';
import { type DatabaseOptions, openDatabase } from '../src/database/open-database.ts';
import { idOf, makeRun, range, START } from './runs.ts';

async function exportAll(driver: Driver): Promise<ExportedRun[]> {
  const runs: ExportedRun[] = [];
  let after: HistoryCalls['export']['request']['after'];
  do {
    const page = await new HistoryReader(driver, 'shop').export({ after });
    runs.push(...page.runs);
    after = page.next;
  } while (after !== undefined);
  return runs;
}

/** An archiver that was already running must not take over the database, which would end the restore halfway. */
async function expectRefusedClaim(database: DatabaseOptions): Promise<void> {
  const { driver } = await openDatabase(database);
  try {
    await expect(new HistoryWriter(driver).claim()).rejects.toThrow('restore into the history database is unfinished');
  } finally {
    await driver.close();
  }
}

/** Restores a namespace into an empty database twice, and exports it again. */
export async function checkRestore(database: DatabaseOptions): Promise<void> {
  const log = { attempt: 1, state: 'complete', bytes: 900_000, text: 'é'.repeat(450_000) } as const;
  const entry = {
    name: 'charge',
    kind: 'step',
    state: 'succeeded',
    value: 'step-secret \0',
    startedAt: START,
  } as const;
  const journal = { record: { submittedAt: START, firstRun: 0, run: 0 }, entries: [entry] };
  const runs: ExportedRun[] = range(620).flatMap((n) =>
    // Pages end by count, and within the runs of one task by size.
    range(n === 7 ? 5 : 1).map((run) => {
      const status = { outcome: n % 3 === 0 ? 'failed' : 'succeeded', finishedAt: START + run } as const;
      return { ...makeRun(n, { run, status }), ...(n === 8 && { journal }), logs: n === 7 ? [log] : [] };
    }),
  );
  const toBlob = (n: number) => ({ namespace: 'shop', id: `${'a'.repeat(12)}/${idOf(n)}.${'b'.repeat(16)}`, bytes: 2 });
  const content = async () => Buffer.from('42');
  const cursor = { zxid: 9, origin: 2, runs: 624, at: START };
  const begun = await HistoryRestore.open({ database }, 'the-id');
  await begun.begin().finally(() => begun.close());
  await expectRefusedClaim(database);
  const restore = await HistoryRestore.open({ database }, 'the-id');
  for (const _ of ['interrupted', 'repeated']) {
    expect(await restore.begin()).toBe('empty');
    await restore.addRuns('shop', runs);
    await restore.addRuns('other', runs.slice(0, 5));
    await restore.addBlobs([
      { ...toBlob(1), use: 'live', content },
      { ...toBlob(2), use: 'archived', content },
      { ...toBlob(3), use: 'live', content: 'deleted' },
    ]);
  }
  await restore.finish(new Map([['shop', { cursor, lastErasure: 4, guard: 'g' }]]));
  expect(await restore.begin()).toBe('survived');
  await restore.addRuns('shop', [{ ...makeRun(999), logs: [] }]);
  expect(await restore.addBlobs([{ ...toBlob(999), use: 'archived', content }])).toBe(0);
  await restore.close();

  const { id, driver } = await openDatabase(database);
  try {
    const [writer, catalog] = [new HistoryWriter(driver), new SqlBlobCatalog(driver)];
    await writer.claim();
    expect([id, await writer.readCursor('shop'), await writer.readLastErasure('shop')]).toEqual(['the-id', cursor, 4]);
    expect(await exportAll(driver)).toEqual(runs);
    const [reader, taskId] = [new HistoryReader(driver, 'shop'), idOf(8)];
    expect(await reader.summarize()).toMatchObject({ runs: 624 });
    expect(await reader.journal({ taskId })).toMatchObject({ runs: [{ journal }] });
    // The console makes these calls, and does not mask a journal.
    const shown = [reader.get({ taskIds: [taskId] }), reader.runs({ taskId }), reader.list({ limit: 1_000 })];
    expect(JSON.stringify(await Promise.all(shown))).not.toContain('step-secret');
    expect(String(await readBlob(await openBackend(driver, database, undefined), `shop/${toBlob(2).id}`))).toBe('42');
    expect(await catalog.listGivenUp('shop', [idOf(1), idOf(3)])).toEqual(new Set([toBlob(3).id]));
    expect(await catalog.readTotals()).toEqual([{ namespace: 'shop', count: 3, bytes: 6, liveBytes: 4 }]);
  } finally {
    await driver.close();
  }
}
