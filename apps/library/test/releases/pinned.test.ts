import { afterAll, beforeAll, expect, test } from '@jest/globals';
import { deferred } from '@reeve/base';
import { durableHandler, type Reeve } from '@reeve/sdk';
import { getSession } from '@reeve/sdk/changing';
import { encodeRecord, type RetryRecord } from '@reeve/tasks';
import { eventually } from '@reeve/testkit';
import { runWorker } from '../../src/index.ts';
import { startReeve } from '../../src/testing.ts';

let cluster: Awaited<ReturnType<typeof startReeve>>;
let reeve: Reeve;

beforeAll(async () => {
  cluster = await startReeve({ handlers: buildHandlers('test'), queues: ['own'] });
  ({ reeve } = cluster);
});
afterAll(() => cluster.stop());

function buildHandlers(release: string) {
  const order = durableHandler({
    pinned: true,
    run: async (_, context) => {
      await context.step('reserve', () => 1);
      if ((await context.waitForSignal('pay')).payload === 'declined') throw new Error('declined');
      const children = [
        await context.submit('label', null, { childKey: 'own' }),
        await context.submit('label', null, { childKey: 'other', queue: 'print' }),
      ];
      return [release, ...(await Promise.all(children.map((child) => child.result())))];
    },
  });
  return { order, label: () => release };
}

function startWorker(release: string, options: { pinnedOnly?: true; queues?: string[] } = {}) {
  const handlers = buildHandlers(release);
  return runWorker({ connect: cluster.connect, handlers, release, signals: [], onError: () => {}, ...options });
}

async function beginOrder() {
  const task = await reeve.submit('order', null, { deadline: '1h' });
  await eventually(async () => (await task.steps()).entries.length > 0, { what: 'the first step' });
  return task;
}

test('a pinned task stays on its release until it is moved or starts over', async () => {
  const first = await startWorker('v1');
  const [kept, moved, retried] = [await beginOrder(), await beginOrder(), await beginOrder()];
  const { notBefore } = (await moved.describe()).spec;
  await first.drain();
  const current = await startWorker('v2', { queues: ['default', 'print'] });

  const stranded = { code: 'release_not_served', message: expect.stringContaining('release v1') };
  expect((await kept.describe()).reason).toEqual(stranded);
  expect((await reeve.status()).reasons).toEqual([{ ...stranded, tasks: 3 }]);
  expect(await reeve.releases()).toEqual([
    expect.objectContaining({ release: 'test' }),
    { release: 'v1', workers: 0, pinnedOnlyWorkers: 0, pinnedTasks: 3, strandedTasks: 3, needed: true },
    { release: 'v2', workers: 1, pinnedOnlyWorkers: 0, pinnedTasks: 0, strandedTasks: 0, needed: true },
  ]);

  await expect(reeve.tasks.repin(moved.taskId, { to: 'v22' })).rejects.toMatchObject({ code: 'invalid_argument' });
  await reeve.tasks.repin(moved.taskId, { to: 'v2' });
  // The deadline counts from `notBefore`.
  expect((await moved.describe()).spec).toMatchObject({ pinnedTo: 'v2', notBefore });
  await moved.sendSignal('pay');
  expect(await moved.result()).toEqual(['v2', 'v2', 'v2']);

  const keeper = await startWorker('v1', { pinnedOnly: true });
  await kept.sendSignal('pay');
  expect(await kept.result()).toEqual(['v1', 'v1', 'v2']);
  await retried.sendSignal('pay', 'declined');
  await retried.finished();
  await retried.retry();
  expect(await retried.finished()).toMatchObject({ outcome: 'failed', release: 'v1' });
  expect(await reeve.releases()).toMatchObject([{}, { release: 'v1', pinnedOnlyWorkers: 1, needed: false }, {}]);
  await retried.retry({ fresh: true });
  await retried.sendSignal('pay', null, { id: 'again' });
  expect(await retried.result()).toEqual(['v2', 'v2', 'v2']);

  await kept.retry({ fromRelease: 'v1' });
  await kept.sendSignal('pay', null, { id: 'again' });
  expect(await kept.result()).toEqual(['v2', 'v2', 'v2']);

  const last = await beginOrder();
  const plain = await reeve.submit('label', null, { delay: '1h' });
  await expect(reeve.tasks.repin(plain.taskId, { to: 'v1' })).rejects.toMatchObject({ code: 'invalid_argument' });
  expect(await reeve.tasks.repin({ since: 0 }, { to: 'v1' })).toMatchObject({ tasks: 1, done: 1 });
  expect(await reeve.tasks.repin({ pinnedTo: 'v1' }, { to: null })).toMatchObject({ tasks: 1, done: 1 });
  expect((await last.describe()).spec).not.toHaveProperty('pinnedTo');
  await Promise.all([keeper.stop(), current.stop()]);
});

test('status() counts a task whose changed() call is missing, also while a worker holds it', async () => {
  const isHeld = deferred();
  let [hasCall, isHandedBack] = [true, false];
  const taxed = durableHandler({
    run: async (_, context) => {
      if (hasCall) return (await context.changed('tax')) && context.waitForSignal('pay');
      if (isHandedBack) isHeld.resolve();
      return context.step('charge', () => 1);
    },
  });
  const options = { connect: cluster.connect, queues: ['taxed'], handlers: { taxed }, signals: [] };
  const worker = await runWorker(options);
  const task = await reeve.submit('taxed', null, { queue: 'taxed' });
  await eventually(async () => (await task.describe()).reason?.code === 'awaiting_signal', { what: 'the wait' });
  hasCall = false;
  await task.sendSignal('pay');
  await eventually(async () => (await task.describe()).reason?.code === 'change_not_deployed', { what: 'a hand-back' });
  isHandedBack = true;
  await isHeld.promise;
  const reason = { code: 'change_not_deployed', message: expect.stringContaining('changed("tax")'), tasks: 1 };
  expect((await reeve.status()).reasons).toContainEqual(reason);
  await task.cancel({ force: true });
  await task.finished();
  expect((await reeve.status()).reasons).not.toContainEqual(reason);
  await worker.drain();
}, 60_000);

test('start() skips the backoff of a task whose changed() call was missing', async () => {
  let hasCall = true;
  const duty = durableHandler({
    run: async (_, context) => {
      if (hasCall) return (await context.changed('duty')) && (await context.waitForSignal('pay')).payload;
      return context.step('charge', () => 1);
    },
  });
  const options = { connect: cluster.connect, queues: ['duty'], handlers: { duty }, signals: [] };
  const worker = await runWorker(options);
  const task = await reeve.submit('duty', null, { queue: 'duty' });
  await eventually(async () => (await task.describe()).reason?.code === 'awaiting_signal', { what: 'the wait' });
  hasCall = false;
  await task.sendSignal('pay', 'paid');
  await eventually(async () => (await task.describe()).reason?.code === 'change_not_deployed', { what: 'a hand-back' });
  await worker.drain();
  // Poses as a long series of hand-backs. The new spec version makes the primary read the record again.
  const { connection, layout } = getSession(reeve);
  const retry = { ...((await task.describe()).retry as RetryRecord), notBefore: Date.now() + 3_600_000 };
  await connection.run(async (client) => {
    await client.setData(layout.retry(task.taskId), encodeRecord('retry', retry));
    await client.setData(layout.task(task.taskId), (await client.getData(layout.task(task.taskId))).data);
  });
  hasCall = true;
  const next = await runWorker(options);
  expect((await task.describe()).state).toBe('waiting');
  await task.start();
  expect(await task.result()).toBe('paid');
  await next.drain();
}, 60_000);

test('a worker refuses pinning without a release', async () => {
  const options = { connect: cluster.connect, signals: [] };
  const refusal = (text: string) => ({ code: 'invalid_argument', message: expect.stringContaining(text) });
  const handlers = buildHandlers('v1');
  await expect(runWorker({ ...options, handlers })).rejects.toMatchObject(refusal('REEVE_RELEASE'));
  await expect(runWorker({ ...options, handlers, pinnedOnly: true })).rejects.toMatchObject(
    refusal('requires a release'),
  );
});
