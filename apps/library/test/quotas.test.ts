import { expect, test } from '@jest/globals';
import { connect, durableHandler, handler } from '@reeve/sdk';
import { atTestEnd, eventually } from '@reeve/testkit';
import { startReeve } from '../src/testing.ts';
import { runWorker } from '../src/worker.ts';

test('a full namespace lets clean-ups and sharded tasks finish, and refuses other children', async () => {
  const ran: unknown[] = [];
  const saga = durableHandler({
    run: async (_, { waitForSignal, submit }) => {
      const signal = await waitForSignal('go').catch(() => undefined);
      await (await submit('delegate', signal ? 'shipment' : 'refund', { childKey: 'next', detach: !signal })).result();
    },
  });
  const delegate = handler({ run: async (what, { submit }) => (await submit('note', what)).result() });
  const cluster = await startReeve();
  atTestEnd(cluster.stop);
  await cluster.reeve.namespaces.create('small');
  const target = { connect: cluster.connect, namespace: 'small' };
  const handlers = { saga, delegate, note: (what: unknown) => ran.push(what) };
  const worker = await runWorker({ ...target, handlers, signals: [], drainMs: 1, onError: () => {} });
  atTestEnd(() => worker.stop());
  const reeve = await connect(target);
  atTestEnd(() => reeve.close());
  await reeve.submit('unserved');
  const cancelled = await reeve.submit('saga');
  const signalled = await reeve.submit('saga', null, { retries: 0 });
  const sharded = await reeve.submit('note', 'shard', { shards: 3, delay: '1h' });
  await eventually(async () => (await reeve.tasks.count({ phase: 'sleeping' })) === 2, { what: 'the parents sleep' });
  await cluster.reeve.namespaces.limit('small', { tasks: 1 });
  const tryToSubmit = () => reeve.submit('unserved').catch(({ code }) => code);
  await eventually(async () => (await tryToSubmit()) === 'namespace_full', { what: 'the namespace is full' });

  await cancelled.cancel();
  expect(await cancelled.finished()).toMatchObject({ outcome: 'cancelled' });
  await reeve.task(signalled.taskId).sendSignal('go');
  expect(await signalled.finished()).toMatchObject({ error: { errorCode: 'namespace_full' } });
  await sharded.start();
  expect(await sharded.finished()).toMatchObject({ outcome: 'succeeded' });
  expect(ran.toSorted()).toEqual(['refund', 'shard', 'shard', 'shard']);
});
