import { expect, test } from '@jest/globals';
import { durableHandler, handler } from '@reeve/sdk';
import { runHandler } from '../../src/testing.ts';

const NAMES = ['ada', 'bob', 'cy'];
const mail = handler({ name: 'mail', run: ({ to }: { to: string }) => to });
const children = { mail: ({ to }: { to: string }) => to };

test('context.submit() takes its arguments when it is called', async () => {
  const payload = { to: '' };
  const parent = handler({
    run: async (_, { submit }) => {
      const tasks = await Promise.all(NAMES.map((to) => submit(mail, Object.assign(payload, { to }))));
      return Promise.all(tasks.map((task) => task.result()));
    },
  });
  expect((await runHandler(parent, null, { children })).result).toEqual(NAMES);
});

test('context.submit() of a durable handler takes its arguments when it is called', async () => {
  const payload = { to: '' };
  const parent = durableHandler({
    run: async (_, { submit, all }) =>
      all(NAMES.map((to) => submit(mail, Object.assign(payload, { to }), { childKey: to, undo: () => {} }))),
  });
  expect((await runHandler(parent, null, { children })).result).toEqual(NAMES);
});

test('context.submit() refuses an unknown option', async () => {
  const parent = handler({ run: (_, { submit }) => submit('mail', null, { retrys: 1 } as object) });
  expect((await runHandler(parent, null, { children })).error?.message).toContain('Did you mean "retries"?');
});

test('runHandler() takes its payload when it is called, and refuses an unknown option', async () => {
  const payload = { to: '' };
  const runs = await Promise.all(NAMES.map((to) => runHandler(mail, Object.assign(payload, { to }))));
  expect(runs.map(({ result }) => result)).toEqual(NAMES);
  await expect(runHandler(mail, payload, { timeout: 5 } as object)).rejects.toThrow('Did you mean "timeoutMs"?');
});
