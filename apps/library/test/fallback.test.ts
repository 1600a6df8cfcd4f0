import { expect, test } from '@jest/globals';
import { deferred } from '@reeve/base';
import { durableHandler } from '@reeve/sdk';
import { atTestEnd } from '@reeve/testkit';
import { runWorker } from '../src/index.ts';
import { startReeve } from '../src/testing.ts';

test('a plain fallback handler does not finish a durable task that has begun', async () => {
  const { reeve, connect, stop } = await startReeve();
  atTestEnd(stop);
  const begun = deferred<undefined>();
  const order = durableHandler({
    run: async (_, context) => {
      await context.step('reserve', () => 1);
      begun.resolve(undefined);
      await context.waitForSignal('pay');
    },
  });
  const first = await runWorker({ connect, handlers: { order }, signals: [] });
  const task = await reeve.submit('order');
  await begun.promise;
  await first.drain();
  const fallback = await runWorker({ connect, handlers: { '*': () => 'other' }, signals: [], onError: () => {} });
  await task.sendSignal('pay');
  expect(await task.finished()).toMatchObject({ outcome: 'failed', error: { code: 'handler_unknown' } });
  await fallback.drain();
});
