import { expect, test } from '@jest/globals';
import { deferred } from '@reeve/base';
import { durableHandler } from '@reeve/sdk';
import { atTestEnd } from '@reeve/testkit';
import { startReeve } from '../../src/testing.ts';

test('a signal that was sent between two attempts wins against the retry of a step', async () => {
  const [failing, signalled] = [deferred<void>(), deferred<void>()];
  const race = durableHandler({
    run: async (_, { attempt, step, waitForSignal }) => {
      const ask = () =>
        attempt > 1 ? { name: 'step' } : signalled.promise.then(() => Promise.reject(new Error('busy')));
      const first = Promise.race([step('ask', ask, { backoff: '1ms' }), waitForSignal('reject')]);
      await step('ready', () => {});
      if (attempt > 1) return (await first)?.name;
      failing.resolve();
      throw new Error('transient');
    },
  });
  const { reeve, stop } = await startReeve({ handlers: { race } });
  atTestEnd(stop);
  const task = await reeve.submit('race', null, { retries: 1, backoff: '20ms' });
  await failing.promise;
  await task.sendSignal('reject');
  signalled.resolve();
  expect(await task.result()).toBe('reject');
});
