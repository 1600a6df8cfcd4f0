import { afterEach, beforeAll, describe, expect, jest, test } from '@jest/globals';
import { AccessRules } from '@reeve/access';
import { silent } from '@reeve/base';
import { LeaderElection } from '@reeve/recipes';
import { initialise } from '@reeve/task-store';
import {
  encodeAssignment,
  encodeHistoryRecord,
  encodeStatus,
  FIRST_ATTEMPT,
  newTaskId,
  type TaskId,
  type TaskSpec,
} from '@reeve/tasks';
import { atTestEnd, eventually } from '@reeve/testkit';
import { MasterSession } from '../src/election/master-session.ts';
import { completeOptions } from '../src/master-options.ts';
import { openClient, RestartableCoordinator, Stage } from './stage.ts';

const coordinator = new RestartableCoordinator();
const ONCE = { repeat: 'once' } as const;
const RESTORED = { status: { outcome: 'lost', error: { code: 'restored' } } };
const REAL_TIMERS = [
  'Date',
  'hrtime',
  'performance',
  'nextTick',
  'queueMicrotask',
  'setImmediate',
  'clearImmediate',
  'setTimeout',
  'clearTimeout',
] as const;
let nth = 0;

beforeAll(async () => {
  await coordinator.start();
  atTestEnd(() => coordinator.stop());
});

afterEach(() => void jest.useRealTimers());

async function open(): Promise<Stage> {
  nth += 1;
  const stage = await Stage.open(coordinator, `/restored-${nth}`);
  await initialise(stage.client, stage.layout);
  return stage;
}

/** Leaves the notice that a restore leaves: everything before it was in the backup. */
async function restore({ client, layout }: Stage): Promise<void> {
  await client.create(layout.restored, Buffer.alloc(0));
}

function tick(at: number, reason: 'tick' | 'backfill' = 'tick'): Partial<TaskSpec> {
  return { schedule: { name: 'nightly', at, lateMs: 0, missed: 0, reason } };
}

describe('after a restore, the primary', () => {
  test("finishes the backup's at-most-once tasks as lost without waiting for a worker, and runs the others", async () => {
    const stage = await open();
    const { client, layout } = stage;
    const [waiting, running, started] = [await stage.submit(ONCE), await stage.submit(ONCE), await stage.submit(ONCE)];
    const delayed = await stage.submit({ ...ONCE, notBefore: Date.now() + 3_600_000 });
    const repeatable = await stage.submit();
    // Its session is in the backup, and has not timed out yet.
    await stage.worker('old', { queues: ['unserved'] });
    await client.create(
      layout.assignment('old', running),
      encodeAssignment({ ...FIRST_ATTEMPT, ...ONCE, started: 'not_yet' }),
    );
    await restore(stage);
    await stage.changes.start([started]);
    const later = await stage.submit(ONCE);
    await stage.master('first');
    for (const taskId of [waiting, running, started, delayed])
      expect(await stage.stands(taskId, 'lost')).toMatchObject(RESTORED);
    await (await stage.worker('new')).has(repeatable, later);
  });

  test('reads each repeatable task once before its first term, and logs how many tasks it waits for', async () => {
    const stage = await open();
    const { layout } = stage;
    const [preloaded, once] = [await stage.submit(), await stage.submit(ONCE)];
    // The backup's primary leads until its session times out.
    const old = new LeaderElection(stage.client, { path: layout.masters, data: Buffer.alloc(0) });
    await old.start();
    const client = await openClient(coordinator.address);
    const info = jest.fn();
    const session = new MasterSession({
      client,
      access: new AccessRules(),
      settings: completeOptions({ connect: coordinator.address, root: layout.root, logger: { ...silent, info } }),
      onRole: () => {},
      namespace: 'default',
      equals: () => 'spread',
      runExclusive: (work) => work(),
    });
    // Only the test makes the preloader tick.
    jest.useFakeTimers({ doNotFake: [...REAL_TIMERS] });
    await session.start();
    const reads: string[] = [];
    const multiRead = client.multiRead.bind(client);
    jest.spyOn(client, 'multiRead').mockImplementation((parts, options) => {
      const paths = parts.map(({ path }) => path).filter((path) => path.startsWith(`${layout.tasks}/`));
      if (session.report().role !== 'primary') reads.push(...paths);
      // Each read of tasks lasts long enough for a standby to preload a new task.
      if (paths.length > 0) jest.advanceTimersByTime(3_000);
      return multiRead(parts, options);
    });
    jest.advanceTimersByTime(1_000);
    await eventually(async () => session.report().preloaded === 2, { what: 'the standby has read the tasks' });
    const [unread, unreadOnce] = [await stage.submit(), await stage.submit(ONCE)];
    await restore(stage);
    await old.stop();
    await (await stage.worker('new')).has(preloaded, unread);
    await session.leave();
    for (const taskId of [once, unreadOnce]) expect(await stage.stands(taskId, 'lost')).toMatchObject(RESTORED);
    const countReads = (taskId: TaskId) => reads.filter((path) => path === layout.task(taskId)).length;
    expect([preloaded, unread].map(countReads)).toEqual([1, 1]);
    const facts = expect.objectContaining({ event: 'restored_tasks_checking', count: 3 });
    expect(info).toHaveBeenCalledWith(facts, expect.any(String));
  });

  test("assigns nothing to the backup's workers, also in a later term", async () => {
    const stage = await open();
    const old = await stage.worker('old', { slots: 99 });
    await restore(stage);
    const worker = await stage.worker('new', { slots: 4 });
    const taskIds: TaskId[] = [];
    for (const masterId of ['first', 'second']) {
      taskIds.push(await stage.submit(), await stage.submit(ONCE));
      const master = await stage.master(masterId);
      for (const taskId of taskIds) await stage.stands(taskId, 'running');
      expect([...(await old.store.assigned())]).toEqual([]);
      await worker.has(...taskIds);
      await master.stop();
    }
  });

  test('assigns tasks in a tree that was then copied to coordinators with lower zxids', async () => {
    const stage = await open();
    const recorded = encodeHistoryRecord({ zxid: 10 ** 13, at: Date.now() - 3_600_000 });
    await stage.client.create(stage.layout.restored, recorded);
    await stage.master('first');
    await (await stage.worker('new')).has(await stage.submit());
  });

  test("finishes a task of the backup as lost when a worker's handler makes it at-most-once", async () => {
    const stage = await open();
    const work = { kind: 'handler', handler: 'charge', payload: null } as const;
    const old = await stage.submit({ work });
    await restore(stage);
    const later = await stage.submit({ work });
    await stage.master('first');
    const worker = await stage.worker('new', { handlers: ['charge'], onceHandlers: ['charge'] });
    expect(await stage.stands(old, 'lost')).toMatchObject({ ...RESTORED, spec: ONCE });
    await worker.has(later);
    expect(await worker.assignment(later)).toMatchObject(ONCE);
  });

  test('runs a task that an operator has retried, also in a later term', async () => {
    const stage = await open();
    const taskId = await stage.submit(ONCE);
    await restore(stage);
    const first = await stage.master('first');
    await stage.stands(taskId, 'lost');
    await first.stop();
    await stage.changes.retry(taskId);
    await stage.master('second');
    await (await stage.worker('new')).has(taskId);
  });

  test('withholds the at-most-once child of a parent that had failed in the backup, until its second retry', async () => {
    const stage = await open();
    const parent = await stage.submit({ queue: 'unserved' });
    const failed = encodeStatus({ outcome: 'failed', attempts: 1, finishedAt: Date.now() });
    const fail = () => stage.client.create(stage.layout.status(parent), failed);
    const retry = () => stage.changes.retry(parent, { retried: { at: Date.now() } });
    await fail();
    await restore(stage);
    await stage.master('first');
    const worker = await stage.worker('new');
    await retry();
    expect(await stage.stands(await stage.submit({ ...ONCE, parent }), 'lost')).toMatchObject(RESTORED);
    await fail();
    await retry();
    await worker.has(await stage.submit({ ...ONCE, parent }));
  });

  test('does not start at-most-once descendants and ticks that are submitted again', async () => {
    const stage = await open();
    const idle = { queue: 'unserved' };
    const before = Date.now() - 1_000;
    const [old, retried] = [await stage.submit(idle), await stage.submit({ ...idle, ...ONCE })];
    await restore(stage);
    await stage.master('first');
    const worker = await stage.worker('new');
    await stage.stands(retried, 'lost');
    await stage.changes.retry(retried);
    const under = async (parent: Promise<TaskId> | TaskId) => stage.submit({ ...ONCE, parent: await parent });
    const doubtful = [
      await under(old),
      await under(stage.submit({ ...idle, parent: old })),
      await under(newTaskId(before, new Uint8Array(10))),
      await stage.submit({ ...ONCE, ...tick(before) }),
      await under(stage.submit({ ...idle, ...tick(before) })),
    ];
    const safe = [
      await under(retried),
      await under(stage.submit(idle)),
      await stage.submit({ parent: old }),
      await stage.submit({ ...ONCE, ...tick(Date.now() + 1_000) }),
      await stage.submit({ ...ONCE, ...tick(before, 'backfill') }),
    ];
    for (const taskId of doubtful) expect(await stage.stands(taskId, 'lost')).toMatchObject(RESTORED);
    await worker.has(...safe);
    await stage.changes.retry(doubtful[0] as TaskId);
    await worker.has(...safe, doubtful[0] as TaskId);
  });
});
