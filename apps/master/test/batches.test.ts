import { afterEach, beforeAll, describe, expect, jest, test } from '@jest/globals';
import { deferred } from '@reeve/base';
import {
  BatchStore,
  existAll,
  initialise,
  PrimaryStore,
  readBatches,
  recordWorkerStop,
  UniqueStore,
} from '@reeve/task-store';
import { type Completion, encodePrimary, FIRST_ATTEMPT, SPEC_DEFAULTS, type TaskId } from '@reeve/tasks';
import { atTestEnd, eventually } from '@reeve/testkit';
import { newId, RestartableCoordinator, record, Stage, type StageWorker } from './stage.ts';

const coordinator = new RestartableCoordinator();
const TASKS = 40;
const WORK = { kind: 'handler', handler: 'echo', payload: null } as const;
let nth = 0;

beforeAll(async () => {
  await coordinator.start();
  atTestEnd(() => coordinator.stop());
});

afterEach(() => {
  jest.restoreAllMocks();
});

/** Starts a primary with a manual clock, and a worker with many slots. */
async function open() {
  nth += 1;
  const stage = await Stage.open(coordinator, `/batches-${nth}`);
  let now = Date.now();
  const clock = { now: () => now };
  const master = await stage.master('first', { clock });
  const worker = await stage.worker('w', { slots: 10_000 });
  const pass = (ms: number) => {
    now += ms;
  };
  return { stage, clock, master, worker, pass };
}

/** Submits tasks until some are assigned in a batch. */
async function given({ stage, worker }: { stage: Stage; worker: StageWorker }) {
  const some = async () => {
    const tasks = Array.from({ length: TASKS }, () => ({
      taskId: newId(),
      spec: { work: WORK, ...SPEC_DEFAULTS, submittedAt: 0 },
    }));
    await stage.store.submit(tasks);
    const [batch] = await readBatches(stage.client, stage.layout);
    return batch;
  };
  const batch = await eventually(some, { what: 'the primary assigns a batch' });
  expect(batch.workerId).toBe(worker.workerId);
  return batch;
}

function success(taskId: TaskId, batch: string): Completion {
  return { kind: 'final', taskId, batch, status: { outcome: 'succeeded', attempts: 1, finishedAt: Date.now() } };
}

test("applies a worker's latest record, although it changed while its batch folder was being created", async () => {
  const stage = await Stage.open(coordinator, '/batches-slow-folder');
  const master = await stage.master('first');
  const [isCreating, mayCreate] = [deferred(), deferred()];
  const addFolders = jest.spyOn(BatchStore.prototype, 'addFolders').mockResolvedValue();
  addFolders.mockImplementationOnce(() => {
    isCreating.resolve();
    return mayCreate.promise;
  });
  const worker = await stage.worker('w', { phase: 'draining' });
  await isCreating.promise;
  await worker.store.update({ ...record, phase: 'accepting' });
  await stage.submit({ queue: 'unserved' });
  await eventually(() => master.report().term?.queues[0]?.ready === 1, { what: 'the primary has seen the change' });
  mayCreate.resolve();
  await worker.has(await stage.submit());
});

test('creates no batch folder for a worker that is already gone', async () => {
  const { client, layout } = await Stage.open(coordinator, '/batches-folders');
  await initialise(client, layout);
  const record = { masterId: 'm', host: 'test', pid: 1, since: 0 };
  const candidatePath = await client.create(`${layout.masters}/m`, encodePrimary(record));
  const store = await PrimaryStore.takeOver(client, { layout, record, candidatePath });
  await client.create(layout.worker('there'), null);
  await new BatchStore({ client, layout, store }).addFolders(['there', 'gone']);
  expect(await client.getChildren(layout.batches)).toEqual(['there']);
});

describe('batched tasks', () => {
  test('finish individually, while describe() shows the worker of the rest', async () => {
    const { stage, worker } = await open();
    const { name, taskIds } = await given({ stage, worker });
    const [first, second] = taskIds as [TaskId, TaskId];
    expect(await worker.store.finish([success(first, name)])).toEqual(['written']);
    await stage.stands(first, 'succeeded');
    expect(await stage.stands(second, 'running')).toMatchObject({ assignment: { workerId: 'w', attempt: 1 } });
  });

  test('get their own assignments after a while, and finish through those', async () => {
    const { stage, worker, pass } = await open();
    const { name, taskIds } = await given({ stage, worker });
    const [first, second] = taskIds as [TaskId, TaskId];
    await worker.store.finish([success(first, name)]);
    await stage.stands(first, 'succeeded');
    pass(60_000);
    await stage.isGone(stage.layout.batch('w', name));
    expect(await worker.assignment(second)).toEqual({ attempt: 1, workersLost: 0, repeat: 'repeatable', batch: name });
    expect(await worker.assignment(first)).toBeUndefined();
    expect(await worker.store.finish([success(second, name)])).toEqual(['written']);
    await stage.isGone(stage.layout.assignment('w', second));
  });

  test('can be cancelled individually', async () => {
    const { stage, worker } = await open();
    const { taskIds } = await given({ stage, worker });
    const [first, second] = taskIds as [TaskId, TaskId];
    await stage.changes.cancel([first]);
    await eventually(async () => (await worker.assignment(first))?.cancel, {
      what: 'the assignment carries the cancellation',
    });
    expect((await worker.assignment(second))?.cancel).toBeUndefined();
  });

  test('are reassigned when their worker is lost, except the finished ones', async () => {
    const { stage, worker } = await open();
    const { name, taskIds } = await given({ stage, worker });
    const [first, ...others] = taskIds as [TaskId, ...TaskId[]];
    await worker.store.finish([success(first, name)]);
    await worker.leave();
    const next = await stage.worker('next', { slots: 10_000 });
    const has = async () => {
      const found = new Set(await next.store.assigned());
      return others.every((taskId) => found.has(taskId)) && !found.has(first);
    };
    await eventually(has, { what: 'the other worker has them' });
    expect(await next.assignment(others[0] as TaskId)).toMatchObject({ attempt: 2, workersLost: 1 });
  });

  test('stay with their worker after a failover', async () => {
    const { stage, clock, master, worker } = await open();
    const { name, taskIds } = await given({ stage, worker });
    const [first, second] = taskIds as [TaskId, TaskId];
    const idle = await stage.worker('idle', { slots: 10_000 });
    const backup = await stage.master('second', { clock });
    await master.stop();
    await eventually(async () => backup.role === 'primary', { what: 'the other leads' });
    expect(await worker.store.finish([success(first, name)])).toEqual(['written']);
    expect(await stage.stands(second, 'running')).toMatchObject({ assignment: { workerId: 'w' } });
    // A new task goes to the less loaded worker, which shows that the new primary has loaded everything.
    const fresh = await stage.submit();
    await idle.has(fresh);
  });

  test('do not block a failover when a batch is unreadable', async () => {
    const { stage, clock, master, worker, pass } = await open();
    await given({ stage, worker });
    const path = stage.layout.batch('w', '0-1');
    await stage.client.create(path, Buffer.from('{"v":9}'));
    const backup = await stage.master('second', { clock });
    await master.stop();
    await eventually(async () => backup.role === 'primary', { what: 'the other leads' });
    pass(60_000);
    await stage.isGone(path);
  });
});

describe('unique tasks', () => {
  /** Submits unique tasks before any master runs, and returns the paths of their never-assigned markers. */
  async function submitUnique(root: string) {
    const stage = await Stage.open(coordinator, root);
    await initialise(stage.client, stage.layout);
    const tasks = Array.from({ length: TASKS }, (_, n) => {
      const unique = { key: `k${n}`, hash: String(n).padStart(40, '0') };
      return { taskId: newId(), spec: { work: WORK, ...SPEC_DEFAULTS, unique, submittedAt: 0 } };
    });
    await new UniqueStore(stage.client, stage.layout).submit(tasks);
    const markers = tasks.map(({ taskId, spec }) => stage.layout.unstarted(spec.unique.hash, taskId));
    const start = async () => {
      const now = Date.now();
      await stage.master('first', { clock: { now: () => now } });
      await stage.worker('w', { slots: 10_000 });
      for (const { taskId } of tasks) await stage.stands(taskId, 'running');
    };
    return { stage, markers, start };
  }

  test('are assigned in a batch that deletes their markers', async () => {
    const { stage, markers, start } = await submitUnique('/batches-unique');
    await start();
    expect(await readBatches(stage.client, stage.layout)).toMatchObject([{ taskIds: { length: TASKS } }]);
    expect(await existAll(stage.client, markers)).not.toContain(true);
  });

  test('get no batch if one of their markers is gone', async () => {
    const { stage, markers } = await submitUnique('/batches-marker');
    const { client, layout } = stage;
    const record = { masterId: 'm', host: 'test', pid: 1, since: 0 };
    const candidatePath = await client.create(`${layout.masters}/m`, encodePrimary(record));
    const store = await PrimaryStore.takeOver(client, { layout, record, candidatePath });
    await client.create(layout.batchesOf('w'), null);
    await client.delete(markers[1] as string);
    const decisions = markers.map((marker) => {
      const [unstarted, taskId] = marker.split('/').slice(-2) as [string, TaskId];
      return { taskId, workerId: 'w', assignment: FIRST_ATTEMPT, unstarted };
    });
    expect(await new BatchStore({ client, layout, store }).give([decisions], 0)).toBe('refused');
    expect((await existAll(client, markers)).filter(Boolean)).toHaveLength(TASKS - 1);
  });
});

test('a batch that reaches a worker as it stops counts as no attempt', async () => {
  const { stage, worker } = await open();
  const { taskIds } = await given({ stage, worker });
  await recordWorkerStop(stage.client, { layout: stage.layout, workerId: worker.workerId, stop: 'idle' });
  await worker.leave();
  await stage.isGone(stage.layout.assignmentsOf(worker.workerId));
  const retries = taskIds.map((taskId) => stage.layout.retry(taskId));
  expect(await existAll(stage.client, retries)).not.toContain(true);
});
