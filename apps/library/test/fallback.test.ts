import { expect, test } from '@jest/globals';
import { deferred } from '@reeve/base';
import { durableHandler } from '@reeve/sdk';
import { atTestEnd } from '@reeve/testkit';
import { runWorker } from '../src/index.ts';
import { startReeve } from '../src/testing.ts';

test('a plain fallback handler leaves a durable task that has begun to a durable one', async () => {
  const { reeve, connect, stop } = await startReeve();
  atTestEnd(stop);
  const begun = deferred<undefined>();
  const order = durableHandler({
    run: async (_, context) => {
      await context.step('reserve', () => 1);
      begun.resolve(undefined);
      await context.waitForSignal('pay');
      return 'paid';
    },
  });
  const first = await runWorker({ connect, handlers: { order }, signals: [] });
  const task = await reeve.submit('order');
  await begun.promise;
  await first.drain();
  const fallback = await runWorker({ connect, handlers: { '*': () => 'other' }, signals: [], onError: () => {} });
  await task.sendSignal('pay');
  expect(await (await reeve.submit('order')).result()).toBe('other');
  expect(await task.describe()).toMatchObject({ state: 'waiting', reason: { code: 'handler_not_loaded' } });
  const durable = await runWorker({ connect, handlers: { '*': order }, signals: [] });
  expect(await task.result()).toBe('paid');
  await durable.drain();
  await fallback.drain();
});

test('a plain handler refuses a task that began with a durable one, until it is retried afresh', async () => {
  const { reeve, connect, stop } = await startReeve();
  atTestEnd(stop);
  const begun = deferred<undefined>();
  const order = durableHandler({
    run: async (_, { step, waitForSignal }) => {
      await step('reserve', () => begun.resolve(undefined));
      await waitForSignal('pay');
    },
  });
  const first = await runWorker({ connect, handlers: { order }, signals: [] });
  const task = await reeve.submit('order');
  await begun.promise;
  await first.drain();
  const plain = await runWorker({ connect, handlers: { order: () => 'plain' }, signals: [] });
  await task.sendSignal('pay');
  const refusal = { outcome: 'failed', error: { code: 'handler_not_durable' } };
  expect(await task.finished()).toMatchObject(refusal);
  await task.retry();
  expect(await task.finished()).toMatchObject(refusal);
  await task.retry({ fresh: true });
  expect(await task.result()).toBe('plain');
  await plain.drain();
});
