import { expect, test } from '@jest/globals';
import { deferred } from '@reeve/base';
import { handler } from '@reeve/sdk';
import { atTestEnd, eventually } from '@reeve/testkit';
import { startReeve } from '../../src/testing.ts';

test('a sharded task is suspended while its parts run, and keeps its progress', async () => {
  const released = deferred<void>();
  const part = handler({ run: async (_, { shard }) => (shard?.index === 0 ? 0 : released.promise.then(() => 1)) });
  const { reeve, stop } = await startReeve({ handlers: { part } });
  atTestEnd(stop);
  const task = await reeve.submit('part', null, { shards: 2 });
  await eventually(async () => (await task.describe()).reason?.code === 'awaiting_children', {
    what: 'the suspension',
  });
  expect((await task.describe()).progress).toMatchObject({ fraction: 0.5, note: '1 of 2 shards' });
  released.resolve();
  expect(await task.result()).toEqual([0, 1]);
});
