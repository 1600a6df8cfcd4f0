import { expect, test } from '@jest/globals';
import { durableHandler, handler, type Reeve } from '@reeve/sdk';
import { atTestEnd, eventually } from '@reeve/testkit';
import { startReeve } from '../src/testing.ts';

const awaitOne = (reeve: Reeve, filter: Parameters<Reeve['tasks']['count']>[0]) =>
  eventually(async () => (await reeve.tasks.count(filter)) === 1, { what: JSON.stringify(filter) });

test('the primary cancels the steps of a workflow that cannot resume, and its clean-up only with force', async () => {
  const { reeve, stop } = await startReeve({ handlers: { unused: () => {} } });
  atTestEnd(stop);
  const run = await reeve.workflows.submit('order', {
    steps: {
      ship: { task: { handler: 'ship' } },
      release: { task: { handler: 'release' }, after: 'ship', run: 'finished' },
    },
  });
  await awaitOne(reeve, { phase: 'sleeping' });
  await reeve.queues.pause('default');
  await run.cancel();
  await awaitOne(reeve, { handler: 'ship', state: 'cancelled' });

  await reeve.queues.resume('default');
  await awaitOne(reeve, { handler: 'release', state: 'waiting' });
  await run.cancel({ force: true });
  await awaitOne(reeve, { handler: 'release', state: 'cancelled' });
  expect(await run.finished()).toMatchObject({ outcome: 'cancelled' });
});

test.each([
  [{ shards: 3 }, [0, 1, 2]],
  [{ eachHost: true }, [0]],
])('retries of a workflow keep the finished work of a step with %j', async (fanOut, expected) => {
  const paid: number[] = [];
  let failuresLeft = 2;
  const bill = durableHandler({
    run: async (_, { step, shard: { index } = { index: 0 } }) => {
      await step('pay', () => paid.push(index));
      if (index === 0 && failuresLeft-- > 0) throw new TypeError('the mail server is down');
    },
  });
  const { reeve, stop } = await startReeve({ handlers: { bill }, onError: () => {} });
  atTestEnd(stop);
  const run = await reeve.workflows.submit('billing', { steps: { bill: { task: { handler: 'bill', ...fanOut } } } });
  for (let retries = 0; retries < 2; retries += 1) {
    expect(await run.finished()).toMatchObject({ outcome: 'failed' });
    await run.retry();
  }
  expect(await run.finished()).toMatchObject({ outcome: 'succeeded' });
  expect(paid.toSorted()).toEqual(expected);
});

test('a sharded step keeps its finished parts through a retry that finds its key held', async () => {
  const billed: number[] = [];
  let failuresLeft = 1;
  const bill = handler({
    run: (_, { shard: { index } = { index: 0 } }) => {
      if (index === 0 && failuresLeft-- > 0) throw new TypeError('the mail server is down');
      billed.push(index);
    },
  });
  const { reeve, stop } = await startReeve({ handlers: { bill }, onError: () => {} });
  atTestEnd(stop);
  const options = { shards: 2, unique: 'march' };
  const run = await reeve.workflows.submit('billing', { steps: { bill: { task: { handler: 'bill', ...options } } } });
  await run.finished();
  const holder = await reeve.submit('bill', null, { ...options, delay: '1h' });
  await run.retry();
  expect((await run.finished()).error?.message).toContain(holder.taskId);
  await holder.cancel();
  await run.retry();
  expect(await run.finished()).toMatchObject({ outcome: 'succeeded' });
  expect(billed).toEqual([1, 0]);
});

test('steps that share a task through its key also share its retry', async () => {
  let [payments, failuresLeft] = [0, 2];
  const bill = durableHandler({
    run: async (_, { step }) => {
      await step('pay', () => ++payments);
      if (failuresLeft-- > 0) throw new TypeError('the mail server is down');
    },
  });
  const { reeve, stop } = await startReeve({ handlers: { bill }, queues: ['default', 'bills'], onError: () => {} });
  atTestEnd(stop);
  await reeve.queues.pause('bills');
  const task = { handler: 'bill', unique: 'march', queue: 'bills' };
  const run = await reeve.workflows.submit('billing', { steps: { a: { task }, b: { task } } });
  await awaitOne(reeve, { phase: 'sleeping' });
  await reeve.queues.resume('bills');
  for (let retries = 0; retries < 2; retries += 1) {
    expect(await run.finished()).toMatchObject({ outcome: 'failed' });
    await run.retry();
  }
  expect(await run.finished()).toMatchObject({ outcome: 'succeeded' });
  expect(payments).toBe(1);
});
