import { once } from 'node:events';
import { expect, test } from '@jest/globals';
import { deferred } from '@reeve/base';
import type { RunContext } from '@reeve/sdk-core/handlers';
import { atTestEnd } from '@reeve/testkit';
import { runWorker } from '../src/index.ts';
import { startReeve } from '../src/testing/start-reeve.ts';

test.each([
  ['finishes an at-most-once task after drainMs', 'succeeded'],
  ['is ended by stop(), which aborts that task', 'lost'],
])('drain() %s', async (_, outcome) => {
  const { reeve, connect, stop } = await startReeve({ handlers: { probe: () => {} } });
  atTestEnd(stop);
  const [charging, mailing, mailAborted, charged] = [deferred(), deferred(), deferred(), deferred()];
  const handlers = {
    charge: async (_: unknown, { signal }: RunContext) => {
      charging.resolve();
      await Promise.race([charged.promise, once(signal, 'abort')]);
      signal.throwIfAborted();
    },
    mail: async (_: unknown, { signal }: RunContext) => {
      mailing.resolve();
      await once(signal, 'abort');
      mailAborted.resolve();
      signal.throwIfAborted();
    },
  };
  const worker = await runWorker({ connect, handlers, signals: [], drainMs: 1, concurrency: 2, onError: () => {} });
  const [task] = await Promise.all([reeve.submit('charge', null, { once: true }), reeve.submit('mail', null)]);
  await Promise.all([charging.promise, mailing.promise]);
  const drained = worker.drain();
  await mailAborted.promise;
  if (outcome === 'lost') await worker.stop();
  else charged.resolve();
  await drained;
  expect(await task.finished()).toMatchObject({ outcome });
});

test('drain() aborts an at-most-once task that waits for a child for drainMs', async () => {
  const { reeve, connect, stop } = await startReeve({ handlers: { probe: () => {} } });
  atTestEnd(stop);
  const [charging, draining] = [deferred(), deferred()];
  const charge = async (_: unknown, context: RunContext) => {
    charging.resolve();
    await draining.promise;
    await (await context.submit('receipt')).result();
  };
  const worker = await runWorker({ connect, handlers: { charge }, signals: [], drainMs: 1, onError: () => {} });
  const task = await reeve.submit('charge', null, { once: true });
  await charging.promise;
  const drained = worker.drain();
  draining.resolve();
  await drained;
  expect(await task.finished()).toMatchObject({ outcome: 'lost' });
});
