import { afterEach, beforeAll, expect, jest, test } from '@jest/globals';
import { CodedError, ignoreCodes, type Random, silent } from '@reeve/base';
import type { Client } from '@reeve/client';
import { ClusterState, SchedulerState } from '@reeve/scheduler';
import { HistoryStore, initialise, PrimaryStore, SpecCache } from '@reeve/task-store';
import { encodeSpec, encodeStatus, HistoryLayout, Layout, type TaskId } from '@reeve/tasks';
import { seededRandom, TEST_SEED, temporaryDirectory } from '@reeve/testkit';
import { Janitor } from '../../master/src/controllers/janitor.ts';
import type { KeySweeper } from '../../master/src/controllers/key-sweeper.ts';
import { ClusterWatcher } from '../../master/src/scheduling/cluster-watcher.ts';
import { NamespaceArchiver } from '../src/archiver/namespace-archiver.ts';
import { PendingRuns } from '../src/archiver/pending-runs.ts';
import { StatusFeed } from '../src/archiver/status-feed.ts';
import type { Driver } from '../src/database/driver.ts';
import { HistoryWriter } from '../src/database/history-writer.ts';
import { openDatabase } from '../src/database/open-database.ts';
import type { NewRun } from '../src/database/rows.ts';
import { backUp } from './backup.ts';
import { finish, startCoordinator } from './cluster.ts';
import { idOf, makeRun, range, START } from './runs.ts';

const RETAINED = 4;
const DAY_MS = 86_400_000;
const RETENTION = {
  retainFinishedMs: DAY_MS,
  retainFailedMs: DAY_MS,
  retainFinishedMax: RETAINED,
  retainFinishedBytes: 1e9,
};

let client: Client;
let roots = 0;

beforeAll(async () => {
  ({ client } = await startCoordinator());
});

afterEach(() => void jest.restoreAllMocks());

/**
 * The real janitor and archiver, driven step by step. Any write can fail before or after it takes effect, which may
 * kill its process. The database can return to an earlier state before any transaction, and rejects some runs.
 */
class World {
  readonly layout = new Layout(`/world-${++roots}`);
  readonly paths = new HistoryLayout(this.layout.root);
  readonly finished: NewRun[] = [];
  killRate = 0;
  kills = 0;
  restoreRate = 0;
  readonly #backups: (() => Promise<void>)[] = [];
  /** The finish times of the runs of deleted tasks. */
  readonly #erased = new Set<number>();
  #writer!: HistoryWriter;
  #hasFailed = false;
  readonly #random: Random;
  #driver!: Driver;
  #primary: { readonly janitor: Janitor; readonly watcher: ClusterWatcher } | undefined;
  #archiver: NamespaceArchiver | undefined;
  #now = START;

  constructor(seed: number) {
    this.#random = seededRandom(seed);
  }

  async start(): Promise<this> {
    const { folder, cursor, gaps, erasures, servers } = this.paths;
    await initialise(client, this.layout);
    for (const path of [folder, cursor, gaps, erasures, servers]) await client.create(path, null);
    this.#driver = (await openDatabase({ kind: 'sqlite', directory: temporaryDirectory(), freeBytesMin: 0 })).driver;
    await this.#driver.query(`CREATE TRIGGER reject BEFORE INSERT ON reeve_runs WHEN NEW.queue = 'rejected'
      BEGIN SELECT RAISE(ABORT, 'constraint failed'); END`);
    await this.backUp();
    // Gaps take their times from the coordinator's clock, which must agree with the finish times.
    jest.spyOn(Date, 'now').mockImplementation(() => (this.finished.at(-1)?.status.finishedAt ?? START) + 5);
    return this;
  }

  async backUp(): Promise<void> {
    this.#backups.push(await backUp(this.#driver));
  }

  async restore(age = 0): Promise<void> {
    await this.#backups.at(-1 - age)?.();
  }

  async finishTasks(count: number, changes?: Parameters<typeof makeRun>[1]): Promise<void> {
    const runs = range(count).map((n) => makeRun(this.finished.length + n, changes));
    this.finished.push(...runs);
    await finish(client, this.layout, runs);
  }

  async deleteTask(taskId: TaskId): Promise<void> {
    const paths = [this.layout.status(taskId), this.layout.task(taskId)];
    await client.multi(paths.map((path) => ({ op: 'delete', path }))).catch(ignoreCodes('no_node'));
    await new HistoryStore(client, this.layout.root).requestErasure({ taskIds: [taskId] });
    for (const run of this.finished) if (run.taskId === taskId) this.#erased.add(run.status.finishedAt);
  }

  /** Retries the newest task, and finishes it again. */
  async retryTask(): Promise<void> {
    const { taskId, spec } = this.finished.at(-1) as NewRun;
    const { status } = makeRun(this.finished.length);
    const path = this.layout.status(taskId);
    const rewrite = { op: 'setData', path: this.layout.task(taskId), data: encodeSpec(spec) } as const;
    if ((await client.multi([{ op: 'delete', path }, rewrite]).catch(ignoreCodes('no_node'))) === undefined) return;
    this.finished.push({ taskId, run: 0, spec, status });
    await client.create(path, encodeStatus(status));
  }

  async sweep(): Promise<void> {
    try {
      this.#primary ??= await this.#elect();
      await this.#primary.janitor.run();
    } catch (error) {
      ignoreCodes('killed')(error);
      await this.#primary?.watcher.stop();
      this.#primary = undefined;
    }
  }

  /** One turn, as `Archiver` runs it. */
  async archive(afterMs = 1_000): Promise<void> {
    this.#now += afterMs;
    try {
      this.#archiver ??= await this.#startArchiver();
      if (this.#hasFailed) await this.#writer.claim();
      await this.#archiver.eraser.run();
      await this.#writer.prune({ retainMs: DAY_MS, retainBytes: 1e9 }, this.#now);
      await this.#archiver.archive(async () => true);
      await this.#archiver.advance();
      this.#hasFailed = false;
    } catch (error) {
      ignoreCodes('killed', 'deposed', 'commits_lost')(error);
      this.#hasFailed = true;
      if (this.killRate === 0 || this.#random() < 0.5)
        return await this.#archiver?.reportProblem('failed').catch(ignoreCodes('killed'));
      await this.#archiver?.stop();
      this.#archiver = undefined;
    }
  }

  async catchUp(): Promise<void> {
    for (const _ of range(3)) await this.archive();
  }

  /** History keeps up, so that gaps are few and cannot hide a loss. */
  async runStepsWithDatabaseFaults(count: number): Promise<void> {
    await this.finishTasks(1);
    for (const _ of range(count)) {
      const draw = this.#random();
      const { taskId } = this.finished[Math.floor(this.#random() * this.finished.length)] as NewRun;
      if (draw < 0.55) await this.finishTasks(1 + Math.floor(this.#random() * 2));
      else if (draw < 0.6) await this.finishTasks(1, { spec: { queue: 'rejected' } });
      else if (draw < 0.65) await this.retryTask();
      else if (draw < 0.8) await this.deleteTask(taskId);
      else if (draw < 0.85) await this.deleteTask(taskId).then(() => this.finishTasks(1, { taskId }));
      await Promise.all([this.sweep(), this.archive()]);
    }
  }

  async runSteps(count: number): Promise<void> {
    await this.finishTasks(1);
    for (const step of range(count)) {
      const draw = this.#random();
      if (draw < 0.3) await this.finishTasks(1 + Math.floor(this.#random() * 4));
      else if (draw < 0.4) await this.retryTask();
      // The archiver is down during every third phase.
      else await Promise.all([this.sweep(), draw < 0.8 && Math.floor(step / 10) % 3 !== 1 && this.archive()]);
    }
  }

  countRetained(): Promise<number> {
    return client.getAllChildrenNumber(this.layout.statuses).then((count) => count - 256);
  }

  /** Lets history catch up, stops everything, and compares it with the runs that finished. */
  async audit() {
    this.killRate = 0;
    const turns = this.restoreRate > 0 ? 3 : 1;
    this.restoreRate = 0;
    for (const _ of range(turns)) await this.archive();
    const rows = await this.#driver.query<{ finished_at: number }>('SELECT finished_at FROM reeve_runs');
    const [counted] = await this.#driver.query<{ n: number }>(
      'SELECT sum(succeeded) AS n FROM reeve_aggregates WHERE span_ms = 60000',
    );
    const gaps = (await new HistoryStore(client, this.layout.root).read())?.gaps ?? [];
    await Promise.all([this.#archiver?.stop(), this.#primary?.watcher.stop(), this.#driver.close()]);
    const stored = new Set(rows.map((row) => row.finished_at));
    const missing = this.finished
      .map(({ status }) => status.finishedAt)
      .filter((at) => !stored.has(at) && !this.#erased.has(at));
    const surplus = (counted?.n ?? 0) - rows.length;
    const violations = {
      duplicates: rows.length - stored.size,
      returned: [...this.#erased].filter((at) => stored.has(at)).length,
      // Erased runs stay counted.
      miscounted: Math.max(0, -surplus, surplus - this.#erased.size),
      outsideGaps: missing.filter((at) => !gaps.some(({ from, to }) => from <= at && at <= to)).length,
      unreported: Math.max(0, missing.length - gaps.reduce((sum, { count }) => sum + count, 0)),
    };
    return { violations, gaps, missing: missing.length };
  }

  async #elect() {
    const { layout } = this;
    const [cluster, specs] = [new ClusterState(layout), new SpecCache(layout)];
    const record = { masterId: 'm', host: 'h', pid: 1, since: 0 };
    const store = await PrimaryStore.takeOver(this.#killable(client, 'multi'), {
      layout,
      record,
      candidatePath: layout.root,
    });
    const watcher = new ClusterWatcher({ client, layout, cluster, specs, onEvent: () => {} });
    await watcher.sync();
    const keys = { tasksDeleted: async () => {} } as unknown as KeySweeper;
    const state = new SchedulerState(cluster, Date.now());
    const beforeDelete = async () => {};
    const janitor = new Janitor({
      state,
      store,
      keys,
      beforeDelete,
      onCaughtUp: () => {},
      clock: Date,
      logger: silent,
      retention: RETENTION,
    });
    return { watcher, janitor };
  }

  async #startArchiver(): Promise<NamespaceArchiver> {
    const { root } = this.layout;
    const writer = new HistoryWriter(this.#killable(this.#driver, 'transaction'));
    this.#writer = writer;
    await writer.claim();
    const parts = { client: this.#killable(client, 'multi'), writer, clock: { now: () => this.#now }, logger: silent };
    const retention = { retainMs: DAY_MS, retainBytes: 1e9 };
    return new NamespaceArchiver(
      { ...parts, root, candidatePath: root, retention, onArchived() {} },
      'default',
      () => {},
    );
  }

  #killable<T extends object>(target: T, write: keyof T): T {
    const maybeKill = () => {
      if (this.#random() >= this.killRate) return;
      this.kills += 1;
      throw new CodedError({ code: 'killed' }, 'killed');
    };
    const maybeRestore = async () => {
      const draw = this.#random();
      if (draw < this.restoreRate) await this.restore(Math.floor(this.#random() * 4));
      else if (draw < 4 * this.restoreRate) await this.backUp();
    };
    return new Proxy(target, {
      get(_, name) {
        const member: unknown = Reflect.get(target, name);
        if (typeof member !== 'function') return member;
        if (name !== write) return member.bind(target);
        return async (...values: unknown[]) => {
          await maybeRestore();
          maybeKill();
          const result: unknown = await member.apply(target, values);
          maybeKill();
          return result;
        };
      },
    });
  }
}

const NONE = { duplicates: 0, returned: 0, miscounted: 0, outsideGaps: 0, unreported: 0 };

test.each(range(3).map((n) => TEST_SEED + n))(
  'with kills at random writes, every finished run appears once or in a reported gap (seed %d)',
  async (seed) => {
    const world = await new World(seed).start();
    world.killRate = 0.08;
    await world.runSteps(70);
    expect((await world.audit()).violations).toEqual(NONE);
    expect(world.kills).toBeGreaterThan(0);
  },
);

test.each(range(Number(process.env.HISTORY_MODEL_RUNS ?? 4)).map((n) => TEST_SEED + n))(
  'with lost commits, lost replies and rejected runs, every finished run is archived, erased or in a gap (seed %d)',
  async (seed) => {
    const world = await new World(seed).start();
    world.killRate = 0.02;
    world.restoreRate = 0.02;
    await world.runStepsWithDatabaseFaults(40);
    expect((await world.audit()).violations).toEqual(NONE);
  },
);

test.each([0, 3])(
  'a restored database gets the retained runs again, and a gap of exactly the other %d',
  async (count) => {
    const world = await new World(1).start();
    await world.finishTasks(5);
    await world.catchUp();
    await world.backUp();
    await world.deleteTask(idOf(0));
    await world.finishTasks(RETAINED + count);
    await world.catchUp();
    await world.sweep();
    await world.restore();
    await world.catchUp();
    const gaps = count === 0 ? [] : [{ cause: 'database_restored', count, from: START + 3_035 }];
    expect(await world.audit()).toMatchObject({ violations: NONE, missing: count, gaps });
  },
);

test('a task that history may not read delays no other, and becomes a gap after a minute', async () => {
  const world = await new World(1).start();
  await world.finishTasks(3);
  await client.setAcl(world.layout.task(idOf(1)), [{ perms: 31, id: { scheme: 'digest', id: 'other:x' } }]);
  await world.archive();
  expect(await new HistoryStore(client, world.layout.root).read()).toMatchObject({ gaps: [], problem: undefined });
  await world.archive(60_000);
  expect(await world.audit()).toMatchObject({ missing: 1, gaps: [{ reason: 'unreadable', count: 1 }] });
});

test('the primary retains unarchived tasks up to twice the limit, and records a gap beyond it', async () => {
  const world = await new World(1).start();
  await world.finishTasks(2 * RETAINED);
  await world.sweep();
  expect(await world.countRetained()).toBe(2 * RETAINED);
  await world.finishTasks(3);
  await world.sweep();
  expect(await world.countRetained()).toBe(2 * RETAINED);
  await world.archive();
  await world.archive();
  await world.sweep();
  expect(await world.countRetained()).toBe(RETAINED);
  expect(await world.audit()).toMatchObject({
    violations: NONE,
    missing: 3,
    gaps: [{ reason: 'retention', count: 3 }],
  });
});

test('a backlog of several batches is archived in one turn', async () => {
  const world = await new World(1).start();
  for (const count of [1_000, 1_000, 100]) await world.finishTasks(count);
  expect(await world.audit()).toMatchObject({ violations: NONE, missing: 0 });
});

test('a run that is retried before it is archived is reported as a gap', async () => {
  const world = await new World(1).start();
  await world.finishTasks(1);
  await world.retryTask();
  expect(await world.audit()).toMatchObject({ violations: NONE, missing: 1, gaps: [{ reason: 'retried', count: 1 }] });
});

test('without a cursor the primary deletes at the limit, and the audit finds the unreported runs', async () => {
  const world = await new World(1).start();
  await client.delete(world.paths.cursor);
  await world.finishTasks(RETAINED + 2);
  await world.sweep();
  await client.create(world.paths.cursor, null);
  expect((await world.audit()).violations).toEqual({ ...NONE, outsideGaps: 2, unreported: 2 });
});

test('a cursor that was copied from another tree archives nothing', async () => {
  const world = await new World(1).start();
  await world.finishTasks(2 * RETAINED);
  await world.archive();
  await world.archive();
  const { data } = await client.getData(world.paths.cursor);
  expect(JSON.parse(String(data)).zxid).toBeGreaterThan(0);
  await client.delete(world.paths.cursor);
  await client.create(world.paths.cursor, data);
  await world.sweep();
  expect(await world.countRetained()).toBe(2 * RETAINED);
  await world.audit();
});

test('PendingRuns holds the cursor until everything before its checkpoint is removed', () => {
  const pending = new PendingRuns(5);
  for (const n of range(3)) pending.add(idOf(n), 0);
  const [first, ...others] = pending.peek(3);
  pending.checkpoint(9);
  pending.remove(others);
  expect(pending.cursor).toBe(5);
  pending.add(idOf(0), 0);
  pending.remove(first ? [first] : []);
  expect([pending.cursor, pending.size]).toEqual([9, 1]);
});

test('StatusFeed bounds its queue, and holds the cursor until it has listed the statuses that did not fit', async () => {
  const world = await new World(1).start();
  const feed = new StatusFeed({ client, layout: world.layout, clock: Date, cursor: 0, onStatus() {}, pendingMax: 8 });
  await feed.fill();
  await world.finishTasks(30);
  expect(feed.pending.size).toBe(8);
  const { czxid } = (await client.getData(world.layout.status(idOf(0)))).stat;
  const seen = new Set<string>();
  while (feed.pending.cursor < czxid) {
    await feed.fill();
    const runs = feed.pending.peek(3);
    for (const { taskId } of runs) seen.add(taskId);
    feed.noteRead(czxid);
    feed.pending.remove(runs);
  }
  expect(seen.size).toBe(30);
  await feed.stop();
  await world.audit();
});
