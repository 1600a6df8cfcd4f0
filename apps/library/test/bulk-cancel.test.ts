import { expect, test } from '@jest/globals';
import { durableHandler } from '@reeve/sdk';
import { atTestEnd, eventually } from '@reeve/testkit';
import { startReeve } from '../src/testing.ts';

test('cancelling durable parents together with their children runs the compensations', async () => {
  const undone: unknown[] = [];
  const saga = durableHandler({
    run: async (order, context) => {
      try {
        await (await context.submit('unserved', null, { childKey: 'ship' })).result();
      } catch (error) {
        await context.step('undo', () => undone.push(order));
        throw error;
      }
    },
  });
  const { reeve, stop } = await startReeve({ handlers: { saga } });
  atTestEnd(stop);
  const filter = { tags: { customer: '42' } };
  const parents = await Promise.all([1, 2, 3].map((order) => reeve.submit('saga', order, filter)));
  await eventually(async () => (await reeve.tasks.count({ phase: 'sleeping' })) === 3, { what: 'the parents sleep' });
  expect(await reeve.tasks.cancel(filter)).toMatchObject({ tasks: 6, done: 6 });
  await Promise.all(parents.map((parent) => parent.finished()));
  expect(undone.toSorted()).toEqual([1, 2, 3]);
});
