import { statSync } from 'node:fs';
import { join } from 'node:path';
import { expect } from '@jest/globals';
import { sleep } from '@reeve/base/timers';
import { openDatabase } from '@reeve/history';
import { toArchivedZxid } from '@reeve/task-store';
import { HistoryLayout, Layout } from '@reeve/tasks';
import { eventually, seededRandom, startProcess, TEST_SEED, temporaryDirectory } from '@reeve/testkit';
import { finish, startCoordinator } from '../../../apps/history/test/cluster.ts';
import { makeRun, range } from '../../../apps/history/test/runs.ts';
import { reeve } from '../fleet.ts';

const RUNS_PER_KILL = 300;

/** Kills `reeve history` while it writes to SQLite, then checks the file, and that it holds every run once. */
export async function killDuringWrites(kills: number): Promise<void> {
  const { client, port } = await startCoordinator();
  const [directory, layout, random] = [temporaryDirectory(), new Layout(), seededRandom(TEST_SEED)];
  const words = ['--connect', `127.0.0.1:${port}`, '--data-dir', directory, '--port', '0', '--min-free', '0'];
  const start = () => startProcess(reeve('history', ...words), { ready: /History started/, readyDeadlineMs: 60_000 });
  const measureLog = () => statSync(join(directory, 'history.db-wal')).size;
  for (const kill of range(kills)) {
    const history = await start();
    const before = measureLog();
    const runs = range(RUNS_PER_KILL).map((n) => makeRun(kill * RUNS_PER_KILL + n, { spec: { tags: { n: `${n}` } } }));
    await finish(client, layout, runs);
    // A batch adds several hundred kilobytes to the log. After a checkpoint the log is reused, and stops growing.
    const [size, deadline] = [before + 20_000 + random() * 200_000, Date.now() + 2_000];
    while (measureLog() < size && Date.now() < deadline) await sleep(0);
    history.kill('SIGKILL');
    await history.exited;
  }
  const history = await start();
  const last = makeRun(kills * RUNS_PER_KILL, { spec: { tags: { n: 'last' } } });
  await finish(client, layout, [last]);
  const { czxid } = (await client.getData(layout.status(last.taskId))).stat;
  const readCursor = async () => toArchivedZxid(await client.getData(new HistoryLayout(layout.root).cursor));
  await eventually(async () => (await readCursor()) >= czxid, { what: 'history has caught up', deadlineMs: 60_000 });
  expect(await history.stop(30_000)).toMatchObject({ code: 0 });

  const { driver } = await openDatabase({ kind: 'sqlite', directory });
  const integrity = await driver.query('PRAGMA integrity_check');
  const counts =
    await driver.query(`SELECT (SELECT count(*) FROM reeve_runs) AS runs, (SELECT count(*) FROM reeve_tags) AS tags,
    (SELECT sum(succeeded) FROM reeve_aggregates WHERE span_ms = 60000) AS counted`);
  await driver.close();
  const total = kills * RUNS_PER_KILL + 1;
  expect([...integrity, ...counts]).toEqual([{ integrity_check: 'ok' }, { runs: total, tags: total, counted: total }]);
}
