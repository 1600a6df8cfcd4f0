import { expect, test } from '@jest/globals';
import { durableHandler } from '@reeve/sdk';
import { atTestEnd } from '@reeve/testkit';
import { startReeve } from '../../src/testing.ts';

test.each([
  ['debounce', { debounce: { key: 'k', wait: 1 } }],
  // biome-ignore lint/suspicious/noThenProperty: an option of `unique`
  ['unique', { unique: { key: 'k', then: 'replace' } }],
] as const)('a manual retry that %s replaces undoes its steps before the newer task starts', async (_, options) => {
  const effects: string[] = [];
  const book = durableHandler({
    run: async (seat: string, { step, waitForSignal }) => {
      await step('reserve', () => void effects.push(`reserve ${seat}`), {
        undo: () => void effects.push(`release ${seat}`),
      });
      if (seat === 'old') await waitForSignal('pay');
    },
  });
  const { reeve, stop } = await startReeve({ handlers: { book }, onError: () => {} });
  atTestEnd(stop);
  const old = await reeve.submit('book', 'old', options);
  for await (const event of old.events({ waits: true })) if (event.type === 'waits' && event.waits.length > 0) break;
  await old.cancel({ force: true });
  await old.finished();
  await reeve.queues.pause('default');
  await old.retry();
  const newer = await reeve.submit('book', 'new', options);
  await reeve.queues.resume('default');
  await newer.result();
  expect(effects).toEqual(['reserve old', 'release old', 'reserve new']);
  const error = { code: 'replaced', message: expect.stringContaining(newer.taskId) };
  expect(await old.finished()).toMatchObject({ outcome: 'cancelled', error });
});
