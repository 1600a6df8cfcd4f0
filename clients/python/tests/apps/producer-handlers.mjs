import { durableHandler, handler } from 'reeve/handlers';

export const echo = handler({ run: (payload) => payload });

export const review = durableHandler({
  run: async (words, context) => {
    await context.step('write', async () => {
      for (const word of words) await context.stream('answer').write(word);
    });
    const { payload } = await context.waitForSignal('approve');
    return payload;
  },
});
