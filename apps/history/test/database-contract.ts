import { beforeAll, beforeEach, expect, jest, test } from '@jest/globals';
import { silent } from '@reeve/base';
import { type HistoryFilter, toCause } from '@reeve/task-index';
import type { TaskId } from '@reeve/tasks';
import { atTestEnd } from '@reeve/testkit';
import type { Driver } from '../src/database/driver.ts';
import { HistoryReader, measureDatabase } from '../src/database/history-reader.ts';
import { HistoryWriter } from '../src/database/history-writer.ts';
import { type DatabaseOptions, openDatabase } from '../src/database/open-database.ts';
import { RetentionGuard, type RetentionSettings } from '../src/database/retention-guard.ts';
import type { NewRun } from '../src/database/rows.ts';
import { migrateSchema } from '../src/database/schema.ts';
import { testAuditContract } from './audit-contract.ts';
import { recordPlans } from './query-plans.ts';
import { idOf, makeRun, range, START } from './runs.ts';

const TABLES = ['runs', 'tags', 'logs', 'aggregates', 'id_ranges', 'namespaces'];
const HOUR_MS = 3_600_000;
const FOREVER = { retainMs: START, retainBytes: 2 ** 40 };
const LOG = { attempt: 1, state: 'complete', bytes: 4, text: 'text' } as const;
const ERROR = { code: 'timed_out', message: 'took 5 s' };

/** Defines the tests that every kind of database must pass. */
export function testDatabaseContract(start: () => Promise<DatabaseOptions>): void {
  let driver: Driver;
  let id: string;
  let writer: HistoryWriter;
  let reader: HistoryReader;

  const countRows = async (table: string) =>
    (await driver.query<{ n: number }>(`SELECT count(*) AS n FROM reeve_${table}`))[0]?.n;
  const countAll = async () => Promise.all(TABLES.slice(0, -1).map(countRows));
  const prune = async (limits: Partial<typeof FOREVER>, now: number) => {
    while ((await writer.prune({ ...FOREVER, ...limits }, now)) === 'more');
  };
  const listAll = async (filter: HistoryFilter, limit = 1_000) => {
    const taskIds: TaskId[] = [];
    let before: TaskId | undefined;
    do {
      const page = await reader.list({ filter, limit, before });
      expect(page.runs.length).toBeLessThanOrEqual(limit);
      taskIds.push(...page.runs.map(({ taskId }) => taskId));
      before = page.next;
    } while (before !== undefined);
    return taskIds;
  };

  beforeAll(async () => {
    ({ driver, id } = await openDatabase(await start()));
    atTestEnd(() => driver.close());
    reader = new HistoryReader(driver, 'a');
  });

  beforeEach(async () => {
    for (const table of [...TABLES, 'expiries']) await driver.query(`DELETE FROM reeve_${table}`);
    writer = new HistoryWriter(driver);
    await writer.claim();
  });

  test('list() with sensitive paths matches neither their values nor the messages of their tasks', async () => {
    const work = { kind: 'handler', handler: 'mail', payload: { user: 'ada', topic: 'welcome' } } as const;
    const status = { outcome: 'failed', error: ERROR } as const;
    const other = { ...work, handler: 'other' };
    const specs = [{ work: other }, { work }, { work }, { work: other, sensitive: ['user'] }];
    await writer.insert(
      'a',
      specs.map((spec, n) => makeRun(n, { spec, status })),
    );
    const list = async (filter: HistoryFilter, limit: number) => {
      const { runs, next } = await reader.list({ filter, limit, sensitive: { mail: ['user'] } });
      return [runs.map(({ taskId }) => taskId), next];
    };
    for (const filter of [{ text: ['ada'] }, { search: 'ada' }, { cause: [toCause(ERROR).id] }])
      expect(await list(filter, 1)).toEqual([[idOf(0)], undefined]);
    expect(await list({ text: ['welcome'] }, 2)).toEqual([[idOf(3), idOf(2)], idOf(2)]);
    expect(await list({ cause: ['code:timed_out'] }, 9)).toEqual([[3, 2, 1].map(idOf), undefined]);
    expect(await listAll({ text: ['ada'] })).toHaveLength(4);
  });
  testAuditContract(() => driver);

  test('migrateSchema() keeps the id and the rows of an existing database', async () => {
    await writer.insert('a', [makeRun(1)]);
    expect(await migrateSchema(driver)).toBe(id);
    expect(await countRows('runs')).toBe(1);
  });

  test('migrateSchema() adds the journal to a database with runs, which stay as they were', async () => {
    const old = makeRun(1, { steps: [{ name: 'a', kind: 'step', state: 'succeeded', startedAt: 1 }] });
    await writer.insert('a', [old]);
    await driver.query('ALTER TABLE reeve_runs DROP COLUMN journal');
    await driver.query('UPDATE reeve_database SET version = 8');
    expect(await migrateSchema(driver)).toBe(id);
    const journal = { record: { submittedAt: START, firstRun: 0, run: 0 }, entries: [] };
    await writer.insert('a', [{ ...makeRun(2), journal }]);
    expect(await reader.journal({ taskId: idOf(1) })).toEqual({ runs: [old] });
    expect(await reader.journal({ taskId: idOf(2) })).toEqual({ runs: [{ ...makeRun(2), journal }] });
  });

  test('a run is returned unchanged, whatever characters and times it has, and only in its namespace', async () => {
    const text = 'nul \0, surrogate \ud800, \'quotes" ? $1 \\ 🙂';
    const run = makeRun(1, {
      spec: { work: { kind: 'command', argv: [text.repeat(200)] }, tags: { note: text } },
      status: { outcome: 'failed', error: { code: text, message: text }, host: text, finishedAt: START + 0.5 },
      steps: [{ name: text, kind: 'step', state: 'succeeded', startedAt: 1 }],
    });
    await writer.insert('a', [{ ...run, logs: [{ ...LOG, text: 'a\0b' }] }]);
    expect(await reader.get({ taskIds: [idOf(1), idOf(2)] })).toEqual({ runs: [run] });
    expect(await listAll({ tag: { note: [text] }, errorCode: [text] })).toEqual([idOf(1)]);
    expect(await reader.log({ taskId: idOf(1), run: 0, attempt: 1 })).toEqual({ log: { ...LOG, text: 'a\uFFFDb' } });
    expect(await reader.log({ taskId: idOf(1), run: 0, attempt: 2 })).toEqual({});
    expect(await new HistoryReader(driver, 'b').get({ taskIds: [idOf(1)] })).toEqual({ runs: [] });
  });

  test('list() matches the fairness key of a task, and not the same text in a payload', async () => {
    const fairnessKey = 'a"c%me';
    const work = { kind: 'handler', handler: 'echo', payload: { fairnessKey, nul: '\0' } } as const;
    const specs = [{ fairnessKey }, { fairnessKey: fairnessKey.toUpperCase() }, { work }, { work, fairnessKey }];
    await writer.insert(
      'a',
      specs.map((spec, n) => makeRun(n, { spec })),
    );
    expect(await listAll({ fairnessKey: [fairnessKey] }, 1)).toEqual([idOf(3), idOf(0)]);
  });

  test('prune() deletes a task whose `retain` has passed with its logs and earlier runs, and keeps its statistics', async () => {
    const spec = { retainMs: { succeeded: 0 } };
    const failed = { spec, status: { outcome: 'failed' }, logs: [LOG] } as const;
    await writer.insert('a', [makeRun(1, failed), makeRun(2, failed), makeRun(3, { status: { retainMs: HOUR_MS } })]);
    await writer.insert('a', [makeRun(1, { spec, run: 1, status: { finishedAt: START + 9_000 }, logs: [LOG] })]);
    await prune({}, START + 60_000);
    expect([await listAll({}), await countRows('runs'), await countRows('logs')]).toEqual([[idOf(3), idOf(2)], 2, 1]);
    await prune({}, START + 2 * HOUR_MS);
    expect([await listAll({}), await countRows('expiries')]).toEqual([[idOf(2)], 0]);
    const { aggregates } = await reader.statistics({ from: START, to: START + HOUR_MS, stepMs: HOUR_MS });
    expect(aggregates).toMatchObject([{ succeeded: 2, failed: 2 }]);
  });

  test('insert() stores and counts a repeated run once, even under another run number', async () => {
    expect(await writer.insert('a', [makeRun(1, { run: 2 }), makeRun(2)])).toBe(2);
    expect(await writer.insert('a', [makeRun(1), makeRun(2), makeRun(3)])).toBe(1);
    expect(await reader.summarize()).toEqual({ runs: 3, oldestFinishedAt: START + 1_030 });
    const { aggregates } = await reader.statistics({ from: START, to: START + HOUR_MS, stepMs: HOUR_MS });
    expect(aggregates).toMatchObject([{ at: START, succeeded: 3 }]);
  });

  test('a reused id keeps its earlier run, and filters see only the latest', async () => {
    await writer.insert('a', [makeRun(1, { status: { outcome: 'failed' }, logs: [LOG] })]);
    await writer.insert('a', [makeRun(1, { status: { finishedAt: START + 9_000 } })]);
    expect((await reader.runs({ taskId: idOf(1) })).runs).toMatchObject([
      { run: 1, status: { outcome: 'succeeded' }, logs: [] },
      { run: 0, status: { outcome: 'failed' }, logs: [{ attempt: 1, state: 'complete', bytes: 4 }] },
    ]);
    expect([await listAll({ state: ['failed'] }), await listAll({})]).toEqual([[], [idOf(1)]]);
    expect(await writer.countSkipped('a', [makeRun(1, { run: 2 }), makeRun(2, { run: 2 })])).toEqual([0, 2]);
  });

  test('a failed transaction stores nothing', async () => {
    await expect(writer.insert('a', [makeRun(1, { logs: [LOG, LOG] })])).rejects.toThrow();
    expect(await countAll()).toEqual([0, 0, 0, 0, 0]);
  });

  test('insertStorable() leaves out only the rejected runs, and fails if the database rejects every run', async () => {
    const rejected: TaskId[] = [];
    const insert = (runs: readonly NewRun[]) =>
      writer.insertStorable('a', runs, async ({ taskId }) => void rejected.push(taskId));
    expect(await insert(range(5).map((n) => makeRun(n, { logs: n === 3 ? [LOG, LOG] : [] })))).toBe(4);
    expect(await reader.summarize()).toMatchObject({ runs: 4 });
    await writer.eraseTasks('a', range(3).map(idOf));
    await driver.query('CREATE UNIQUE INDEX only_one ON reeve_runs (namespace)');
    await expect(insert([makeRun(9)]).finally(() => driver.query('DROP INDEX only_one'))).rejects.toThrow();
    expect(rejected).toEqual([idOf(3)]);
  });

  test.each([{ retainMs: HOUR_MS }, { retainBytes: 1 }])(
    'RetentionGuard holds %j for a day across restarts, unless that value is confirmed',
    async (limit) => {
      await writer.insert(
        'a',
        [1, 2, 9_000].map((n) => makeRun(n)),
      );
      const restart = async (settings: Partial<RetentionSettings>, hours: number) => {
        const guard = new RetentionGuard(driver, { ...FOREVER, ...settings }, silent);
        await guard.review(START + hours * HOUR_MS);
        return guard;
      };
      await restart({}, 3);
      expect(await restart(limit, 3)).toMatchObject(FOREVER);
      const guard = await restart({ ...limit, confirmed: { retainMs: 2, retainBytes: 2 } }, 26);
      expect(guard).toMatchObject(FOREVER);
      await guard.review(START + 27 * HOUR_MS);
      expect(guard).toMatchObject(limit);
      expect(await restart(limit, 28)).toMatchObject(limit);
      await restart({}, 3);
      const mild = { retainMs: 3 * HOUR_MS - 1_500 };
      expect(await restart(mild, 3)).toMatchObject(mild);
      expect(await restart({ ...limit, confirmed: limit }, 3)).toMatchObject(limit);
    },
  );

  test('a writer is fenced off by the next claim', async () => {
    await new HistoryWriter(driver).claim();
    await expect(writer.insert('a', [makeRun(1)])).rejects.toMatchObject({ code: 'deposed' });
  });

  test('list() pages through exactly the matches of each filter, newest first', async () => {
    const all = range(1_100);
    const toRun = (n: number): NewRun =>
      makeRun(n, {
        spec: {
          queue: `q${n % 3}`,
          tags: { customer: `${n % 2}`, plan: `${n % 5}` },
          ...(n % 400 === 0 && { parent: idOf(0), retryOf: idOf(1), repeat: 'once' }),
          ...(n === 7 && { work: { kind: 'command', argv: ['tar', '100%_Done'] } }),
          // Its id is much older than its submission.
          ...(n === 3 && { submittedAt: START + 1_050_000 }),
        },
        status: n % 7 === 0 ? { outcome: 'failed', error: ERROR, workerId: 'w', host: 'h', release: 'r' } : {},
      });
    await writer.insert('a', all.slice(0, 600).map(toRun));
    await writer.insert('a', all.slice(600).map(toRun));
    const cases: readonly (readonly [HistoryFilter, (n: number) => boolean])[] = [
      [{}, () => true],
      [{ queue: ['q0', 'q2'] }, (n) => n % 3 !== 1],
      [{ queue: [] }, () => false],
      [{ tag: { customer: ['0', '1'], plan: ['2'] } }, (n) => n % 5 === 2],
      [{ state: ['failed', 'lost'], queue: ['q1'] }, (n) => n % 7 === 0 && n % 3 === 1],
      [{ cause: [toCause(ERROR).id], worker: ['w'], host: ['h'], release: ['r'] }, (n) => n % 7 === 0],
      [{ parent: [idOf(0)], retryOf: [idOf(1)], repeat: 'once' }, (n) => n % 400 === 0],
      [{ rootsOnly: true, queue: ['q1'] }, (n) => n % 3 === 1 && n % 400 !== 0],
      [{ command: ['tar'], text: ['%_done'] }, (n) => n === 7],
      [{ search: idOf(1_001).slice(-8) }, (n) => n % 256 === 1_001 % 256],
      [{ search: 'Q1 plan=2' }, (n) => n % 3 === 1 && n % 5 === 2],
      [{ search: 'tar %_done' }, (n) => n === 7],
      [{ search: 'tar %_done', payloadQueues: ['q0'] }, () => false],
      [{ text: ['n 1_9'] }, () => false],
      [{ handler: ['echo'], until: START + 9_000 }, (n) => n < 9 && n !== 7 && n !== 3],
      [{ since: START + 1_040_000 }, (n) => n >= 1_040 || n === 3],
      [{ finishedSince: START + 60_030, finishedUntil: START + 62_030 }, (n) => n >= 60 && n <= 62],
      [{ since: START + HOUR_MS }, () => false],
    ];
    for (const [filter, matches] of cases) {
      expect({ filter, ids: await listAll(filter, 400) }).toEqual({
        filter,
        ids: all.filter(matches).reverse().map(idOf),
      });
    }
  });

  test('list() finds the cause of a run that was stored under another cause id', async () => {
    await writer.insert('a', [makeRun(1, { status: { outcome: 'failed', error: ERROR } })]);
    await driver.query("UPDATE reeve_runs SET cause = 'earlier'");
    expect(await listAll({ cause: [toCause(ERROR).id] })).toEqual([idOf(1)]);
  });

  test('list() follows the rarest condition, whichever comes first', async () => {
    const toRun = (n: number) => makeRun(n, { spec: { tags: { plan: 'free', customer: n === 5 ? 'rare' : 'other' } } });
    await writer.insert('a', range(1_600).map(toRun));
    const query = jest.spyOn(driver, 'query');
    const page = await reader.list({
      filter: { queue: ['default'], tag: { plan: ['free'], customer: ['rare'] } },
      limit: 1,
    });
    // One step: a scan per condition, the test of the candidates, and the read of the page.
    expect([page, query.mock.calls.length]).toEqual([{ runs: [toRun(5)] }, 5]);
    query.mockRestore();
  });

  test('list() ends a slow page early, and the next page continues from there', async () => {
    await writer.insert(
      'a',
      range(600).map((n) => makeRun(n, { status: { host: n === 0 ? 'h' : 'other' } })),
    );
    let now = 0;
    const clock = jest.spyOn(performance, 'now').mockImplementation(() => (now += 1_000));
    const page = await reader.list({ filter: { host: ['h'] }, limit: 5 }).finally(() => clock.mockRestore());
    expect(page).toEqual({ runs: [], next: idOf(100) });
    const rest = await reader.list({ filter: { host: ['h'] }, limit: 5, before: page.next });
    expect(rest).toMatchObject({ runs: [{ taskId: idOf(0) }] });
  });

  test('no statement sorts or scans a namespace, even one that the statistics do not know', async () => {
    const runs = range(300).map((n) => makeRun(n, { spec: { tags: { plan: 'free' } }, logs: [LOG] }));
    await writer.insert('old', runs);
    // History never analyzes SQLite.
    if (driver.kind === 'postgres') await driver.query('ANALYZE');
    const { driver: recorded, scans } = recordPlans(driver);
    const [writes, reads] = [new HistoryWriter(recorded), new HistoryReader(recorded, 'a')];
    await writes.claim();
    await writes.insert('a', runs);
    await writes.insert('a', [makeRun(1, { status: { finishedAt: START + 9_000 } })]);
    await reads.runs({ taskId: idOf(1) });
    await reads.summarize();
    const filter = { state: ['succeeded'], queue: ['default'], handler: ['echo'], tag: { plan: ['free'] } } as const;
    for (const one of [{}, filter, { finishedSince: START }]) await reads.list({ filter: one, limit: 50 });
    await writes.eraseTasks('a', range(100).map(idOf));
    await writes.prune({ ...FOREVER, retainMs: 1 }, START + 200_000);
    const isBounded = (scan: string) => /task_id ?= ?|task_id\) ?< ?|finished_at ?[<>]/.test(scan);
    expect(scans.size).toBeGreaterThan(5);
    expect([...scans].filter((scan) => !isBounded(scan))).toEqual([]);
    // An export pages upwards through the index of each outcome.
    await reads.export({ after: { taskId: idOf(250), run: 0 } });
    expect([...scans].filter((scan) => !isBounded(scan) && !/reeve_runs_outcome.*task_id ?>/.test(scan))).toEqual([]);
  });

  test('statistics() gives the same totals from hours as from minutes', async () => {
    const runs = range(30).map((n) => makeRun(n * 400, { spec: { queue: `q${n % 2}` } }));
    await writer.insert('a', runs.slice(0, 14));
    await writer.insert('a', runs.slice(14));
    const period = { from: START + 600_000, to: START + 3 * HOUR_MS + 300_000, queue: ['q1'], by: 'handler' } as const;
    for (const stepMs of [60_000, HOUR_MS]) {
      const { aggregates, since } = await reader.statistics({ ...period, stepMs });
      expect(since).toBe(START);
      expect(aggregates.every(({ at, handler }) => at % stepMs === 0 && handler === 'echo')).toBe(true);
      expect(aggregates.reduce((sum, { succeeded }) => sum + succeeded, 0)).toBe(13);
      expect(aggregates.flatMap(({ run }) => run.counts).reduce((sum, count) => sum + count)).toBe(13);
    }
  });

  test('statistics() counts each row once when it reads in several steps', async () => {
    const counts = { submitted: 1, due: 1, dequeued: 1, succeeded: 1, failed: 0, cancelled: 0 };
    const histograms = { wait_histogram: '{"first":3,"counts":[1]}', run_histogram: '{"first":0,"counts":[]}' };
    const toRow = (n: number) => ({
      starts_at: START + (n % 100) * 60_000,
      queue: 'q',
      handler: `h${Math.floor(n / 100)}`,
    });
    const rows = range(5_300).map((n) => ({ namespace: 'a', span_ms: 60_000, ...toRow(n), ...counts, ...histograms }));
    await driver.insert('reeve_aggregates', rows);
    const { aggregates } = await reader.statistics({ from: START, to: START + 2 * HOUR_MS, stepMs: 1_800_000 });
    const expected = [1_590, 1_590, 1_590, 530].map((n) => ({
      queue: '',
      succeeded: n,
      wait: { first: 3, counts: [n] },
    }));
    expect(aggregates).toMatchObject(expected);
  });

  test('erasing removes every row of the tasks or of the namespace, and no other', async () => {
    const runs = range(3).map((n) => makeRun(n, { spec: { tags: { a: 'b' } }, logs: [LOG] }));
    await writer.insert('a', runs);
    await writer.eraseTasks('a', [idOf(1)]);
    const left = await countAll();
    expect(left.slice(0, 3)).toEqual([2, 2, 2]);
    await writer.insert('b', runs);
    expect(await writer.eraseNamespace('b')).toBe('done');
    expect(await countAll()).toEqual(left);
    expect(await reader.summarize()).toMatchObject({ runs: 2 });
  });

  test('prune() drops expired runs, and in the end everything that belongs to them', async () => {
    await writer.insert(
      'a',
      [1, 2, 9_000].map((n) => makeRun(n, { spec: { tags: { a: 'b' } }, logs: [LOG] })),
    );
    await prune({ retainMs: HOUR_MS }, START + 3 * HOUR_MS);
    expect(await listAll({ since: START })).toEqual([idOf(9_000)]);
    await prune({ retainMs: HOUR_MS }, START + 9 * HOUR_MS);
    expect(await countAll()).toEqual([0, 0, 0, 0, 0]);
  });

  test('prune() drops the oldest runs of all namespaces until the database fits', async () => {
    const logs = [{ ...LOG, text: 'x'.repeat(200_000) }];
    for (const n of range(6)) await writer.insert(n % 2 === 0 ? 'a' : 'b', [makeRun(n, { logs })]);
    const retainBytes = (await measureDatabase(driver)) - 500_000;
    await prune({ retainBytes }, START);
    expect(await measureDatabase(driver)).toBeLessThanOrEqual(retainBytes);
    expect([await listAll({}), await countRows('runs')]).toEqual([[idOf(4)], 3]);
  });

  test('the cursor is stored per namespace', async () => {
    await writer.saveCursor('a', { zxid: 2 ** 40 + 1, origin: 5, runs: 3, at: START });
    expect([await writer.readCursor('a'), await writer.readCursor('b')]).toEqual([
      { zxid: 2 ** 40 + 1, origin: 5, runs: 3, at: START },
      undefined,
    ]);
  });
}
