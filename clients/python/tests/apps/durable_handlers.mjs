// The TypeScript side of the tests of durable Python handlers.
import { durableHandler, handler } from 'reeve/handlers';

export const triple = handler({ name: 'triple', run: (number) => 3 * number });

export const callsPython = durableHandler({
  name: 'callsPython',
  run: async (queue, { submit }) => (await submit('calls_node', queue, { childKey: 'python', queue })).result(),
});

/** The same calls as `twin` in durable_app.py. */
export const twin = durableHandler({
  name: 'nodeTwin',
  run: async (_, { step, sleep, waitForSignal, changed, all }) => {
    await step('seat', () => ({ row: 12 }), { undo: () => {} });
    await changed('tax');
    await sleep('nap', 10);
    await waitForSignal('approve', { timeout: 10 });
    await all([step('one', () => 1)]);
    await step('pay', () => Promise.reject(new Error('declined')));
  },
});
