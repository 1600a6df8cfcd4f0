import { durableHandler } from 'reeve/handlers';
import { searchOrders, streamAnswer } from './mocks.js';

export const chat = durableHandler({
  name: 'chat',
  defaults: { retries: 3 },
  async run({ question }, context) {
    const enter = (stage) => context.publish({ question, stage });

    enter('approval');
    const decision = await context.waitForSignal('decision', { signals: ['approve', 'reject'], timeout: '1h' });
    if (decision?.name !== 'approve') return 'declined';

    enter('searching');
    const orders = await context.step('search', () => searchOrders());

    enter('answering');
    await context.step('answer', async ({ signal }) => {
      const answer = context.stream('answer');
      for await (const token of streamAnswer(question, orders, signal)) await answer.write(token);
    });
    return 'answered';
  },
});
