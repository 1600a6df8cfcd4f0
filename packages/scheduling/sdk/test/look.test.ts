import { beforeAll, beforeEach, describe, expect, jest, test } from '@jest/globals';
import { encodeRecord, type RetryRecord } from '@reeve/tasks';
import { newTaskId, type Reeve, type TaskHandle } from '../src/index.ts';
import { Stage } from './stage.ts';

let stage: Stage;
let reeve: Reeve;
let tasks: readonly TaskHandle[];

beforeAll(async () => {
  stage = await Stage.open();
  reeve = await stage.reeve();
  const queues = ['default', 'images'];
  tasks = await reeve.submitAll(
    Array.from({ length: 12 }, (_, at) => ({ handler: 'resize', queue: queues[at % 2] ?? '' })),
  );
});

const idsOf = (some: readonly { readonly taskId: string }[]) => some.map(({ taskId }) => taskId);

describe('without a master', () => {
  test('describe() reports that there is no primary', async () => {
    expect(await tasks[0]?.describe()).toMatchObject({ state: 'waiting', reason: { code: 'no_primary' } });
  });

  test('status() counts waiting tasks by queue', async () => {
    expect(await reeve.status()).toMatchObject({
      masters: 0,
      workers: 0,
      tasks: { waiting: 12, running: 0, succeeded: 0 },
      counts: 'exact',
      queues: [
        { queue: 'default', waiting: 6, running: 0 },
        { queue: 'images', waiting: 6, running: 0 },
      ],
      reasons: [{ code: 'no_primary', tasks: 12 }],
    });
  });
});

describe('list()', () => {
  test('pages through tasks, newest first', async () => {
    const newest = idsOf(tasks).reverse();
    const first = await reeve.list({ limit: 5 });
    expect(idsOf(first.tasks)).toEqual(newest.slice(0, 5));
    const second = await reeve.list({ limit: 5, before: first.next });
    expect(idsOf(second.tasks)).toEqual(newest.slice(5, 10));
    const third = await reeve.list({ limit: 5, before: second.next });
    expect(idsOf(third.tasks)).toEqual(newest.slice(10));
    expect(third.next).toBeUndefined();
  });

  test('filters by queue', async () => {
    const { tasks: found } = await reeve.list({ queue: 'images' });
    expect(idsOf(found)).toEqual(idsOf(tasks.filter((_, at) => at % 2 === 1)).reverse());
  });

  test.each([0, 1_001, 1.5])('rejects the limit %p', async (limit) => {
    await expect(reeve.list({ limit })).rejects.toMatchObject({ code: 'invalid_argument' });
  });
});

describe('with a primary and a worker', () => {
  const [running, finished, waiting] = [1, 2, 3];

  beforeAll(async () => {
    await stage.addPrimary('m1');
    await stage.addWorker('w1', idsOf([tasks[running]].filter((task) => task !== undefined)) as never);
    await stage.finish([tasks[finished]?.taskId as never], { outcome: 'failed' });
  });

  test('masters() and workers() report roles and load', async () => {
    expect(await reeve.masters()).toMatchObject([{ masterId: 'm1', role: 'primary', host: 'box', pid: 8 }]);
    expect(await reeve.workers()).toMatchObject([{ workerId: 'w1', assigned: 1, record: { slots: 2 } }]);
  });

  test('describe() reports the state of each task', async () => {
    expect(await tasks[running]?.describe()).toMatchObject({
      state: 'running',
      assignment: { workerId: 'w1', attempt: 1 },
    });
    expect(await tasks[finished]?.describe()).toMatchObject({ state: 'failed', status: { outcome: 'failed' } });
    expect(await tasks[waiting]?.describe()).toMatchObject({ state: 'waiting', reason: { code: 'queue_not_served' } });
  });

  test('list() filters by state', async () => {
    expect(idsOf((await reeve.list({ state: 'running' })).tasks)).toEqual([tasks[running]?.taskId]);
    expect(idsOf((await reeve.list({ state: 'failed' })).tasks)).toEqual([tasks[finished]?.taskId]);
    expect((await reeve.list({ state: 'succeeded' })).tasks).toEqual([]);
    expect((await reeve.list({ state: 'waiting' })).tasks).toHaveLength(10);
  });

  test('status() reports the primary, running tasks and waiting reasons', async () => {
    expect(await reeve.status()).toMatchObject({
      primary: { masterId: 'm1', epoch: 1 },
      workers: 1,
      slots: 2,
      tasks: { waiting: 10, running: 1, failed: 1 },
      reasons: [
        { code: 'next_in_line', message: 'in line for 1 free slot', tasks: 5 },
        { code: 'queue_not_served', tasks: 5 },
      ],
    });
  });

  test('a lost worker is not counted, even before its tasks are reassigned', async () => {
    await stage.client.delete(stage.layout.worker('w1'));
    expect(await reeve.status()).toMatchObject({ workers: 0, slots: 0, tasks: { waiting: 11, running: 0 } });
    expect(await tasks[running]?.describe()).toMatchObject({ state: 'waiting', reason: { code: 'no_worker' } });
    expect((await reeve.list({ state: 'running' })).tasks).toEqual([]);
  });
});

describe('the waiting reasons of status()', () => {
  let other: Stage;
  let there: Reeve;

  beforeAll(async () => {
    other = await Stage.open();
    there = await other.reeve();
    await other.addPrimary('m1');
    await other.addWorker('w1');
  });

  test('are grouped and counted over all tasks', async () => {
    const requests = Array.from({ length: 300 }, (_, at) => ({ handler: at % 3 === 0 ? 'print' : 'scan' }));
    await there.submitAll(requests);
    await there.submitAll([3, 2, 1].map((days) => ({ handler: 'resize', delayMs: days * 86_400_000 })));
    const { reasons } = await there.status();
    expect(reasons).toMatchObject([
      { code: 'handler_not_loaded', message: 'no worker of queue default has handler scan', tasks: 200 },
      { code: 'handler_not_loaded', message: 'no worker of queue default has handler print', tasks: 100 },
      { code: 'not_due', message: expect.stringMatching(/^not due yet; earliest: starts in (1 d|23 h)/), tasks: 3 },
    ]);
  });

  test('cover all waiting tasks, however many have finished', async () => {
    const many = await Stage.open();
    const client = await many.reeve();
    const finished = await client.submitAll(Array.from({ length: 12_000 }, () => ({ handler: 'resize' })));
    for (let at = 0; at < finished.length; at += 1_000) {
      await many.finish(finished.slice(at, at + 1_000).map(({ taskId }) => taskId));
    }
    await client.submitAll([{ handler: 'resize' }, { handler: 'resize', queue: 'images' }]);
    await many.addPrimary('m1');
    await many.addWorker('w1');
    expect(await client.status()).toMatchObject({
      counts: 'estimated',
      tasks: { waiting: 2, succeeded: 12_000 },
      reasons: [
        { code: expect.stringMatching(/queue_not_served|next_in_line/), tasks: 1 },
        { code: expect.stringMatching(/queue_not_served|next_in_line/), tasks: 1 },
      ],
    });
  });

  test('are extrapolated from a sample of a large backlog, which names no earliest task', async () => {
    const many = await Stage.open();
    const client = await many.reeve();
    await client.submitAll(Array.from({ length: 12_000 }, () => ({ handler: 'resize', delayMs: 86_400_000 })));
    await many.addPrimary('m1');
    await many.addWorker('w1');
    expect(await client.status()).toMatchObject({
      counts: 'estimated',
      areReasonsSampled: true,
      queues: [{ waiting: 12_000 }],
      reasons: [{ message: expect.stringMatching(/^not due yet; for example: /), tasks: 12_000 }],
    });
  });

  test('include lost workers that still have tasks', async () => {
    expect(await there.status()).not.toHaveProperty('lostWorkers');
    const task = await there.submit('resize');
    await other.client.create(other.layout.assignmentsOf('w0'), null);
    await other.assign('w0', task.taskId);
    expect(await there.status()).toMatchObject({ workers: 1, lostWorkers: [{ workerId: 'w0', tasks: 1 }] });
  });
});

describe('oldestWaitingSince of status()', () => {
  const DAY_MS = 86_400_000;
  let other: Stage;
  let there: Reeve;

  beforeEach(async () => {
    other = await Stage.open();
    there = await other.reeve();
  });

  async function submitTried(record: Pick<RetryRecord, 'notBefore' | 'suspended'>): Promise<void> {
    const { taskId } = await there.submit('resize');
    await other.client.create(
      other.layout.retry(taskId),
      encodeRecord('retry', { attempts: 1, workersLost: 0, ...record }),
    );
  }

  test('ignores tasks that are delayed, in a backoff or sleeping', async () => {
    const notBefore = Date.now() + DAY_MS;
    await there.submit('resize', null, { delayMs: DAY_MS });
    await submitTried({ notBefore });
    await submitTried({ notBefore, suspended: { until: notBefore } });
    expect(await there.status()).not.toHaveProperty('oldestWaitingSince');
    const { spec } = await (await there.submit('resize')).describe();
    expect(await there.status()).toMatchObject({ tasks: { waiting: 4 }, oldestWaitingSince: spec.submittedAt });
  });

  test('counts from the end of a backoff', async () => {
    const notBefore = Date.now() + DAY_MS;
    await submitTried({ notBefore });
    const clock = jest.spyOn(Date, 'now').mockReturnValue(notBefore + 1_000);
    const status = await there.status().finally(() => clock.mockRestore());
    expect(status.oldestWaitingSince).toBe(notBefore);
  });

  test('counts from a manual retry', async () => {
    const submittedAt = Date.now() - DAY_MS;
    const clock = jest.spyOn(Date, 'now').mockReturnValue(submittedAt);
    const task = await there.submit('resize').finally(() => clock.mockRestore());
    await other.finish([task.taskId], { outcome: 'failed' });
    await task.retry();
    const stat = await other.client.exists(other.layout.task(task.taskId));
    expect((await there.status()).oldestWaitingSince).toBe(stat?.mtime);
  });
});

describe('cancel() and retry()', () => {
  test('reject an unknown task', async () => {
    const task = reeve.task(newTaskId());
    await expect(task.describe()).rejects.toMatchObject({ code: 'task_unknown' });
    await expect(task.cancel()).rejects.toMatchObject({ code: 'task_unknown' });
    await expect(task.retry()).rejects.toMatchObject({ code: 'task_unknown' });
    expect(() => reeve.task('x')).toThrow('Invalid task id "x"');
  });

  test('cancel() records a request, and rejects a finished task', async () => {
    const task = await reeve.submit('resize');
    await task.cancel();
    await task.cancel();
    expect(await task.describe()).toMatchObject({ cancel: 'requested', reason: { code: 'cancel_requested' } });
    await stage.finish([task.taskId], { outcome: 'cancelled' });
    await expect(task.cancel()).rejects.toMatchObject({ code: 'task_finished' });
  });

  test('retry() requeues a finished task, and rejects an unfinished one', async () => {
    const task = await reeve.submit('resize');
    await expect(task.retry()).rejects.toMatchObject({ code: 'task_not_finished' });
    await stage.finish([task.taskId], { outcome: 'lost' });
    await task.retry({ by: ' ada ' });
    expect(await task.describe()).toMatchObject({ state: 'waiting', retried: { by: 'ada', at: expect.any(Number) } });
    await stage.finish([task.taskId], { outcome: 'lost' });
    await task.retry();
    expect((await task.describe()).retried).toEqual({ at: expect.any(Number) });
  });
});
