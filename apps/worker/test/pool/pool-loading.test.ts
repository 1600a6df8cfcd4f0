import { expect, test } from '@jest/globals';
import { PoolHarness } from './pool-harness.ts';

test('a TypeScript module loads without a build step', async () => {
  const harness = new PoolHarness({ modules: ['typed.ts'] });
  expect(await harness.pool.start()).toEqual(['add']);
  expect(await harness.result(harness.handle('add', { a: 2, b: 3 }))).toBe(5);
});

test.each(['default-function.mjs', 'default-function.cjs', 'compiled-default.cjs'])(
  'the default export of %s is loaded',
  async (module) => {
    const harness = new PoolHarness({ modules: [module] });
    expect(await harness.pool.start()).toEqual(['resize']);
    expect(await harness.result(harness.handle('resize', 7))).toBe(7);
  },
);

test.each([
  ['missing.mjs', [], /Cannot load .*missing\.mjs/],
  ['broken.mjs', [], /Cannot load .*broken\.mjs: Error: the database is not configured \(.*broken\.mjs:1:7\)$/],
  ['late.mjs', [], /^A runner process exited during startup \(\d+\): Error: the database went away$/],
  ['empty.mjs', [], /empty\.mjs exports no handler/],
  ['nameless.mjs', [], /The default export of .*nameless\.mjs has no name/],
  ['act-again.mjs', ['handlers.mjs'], /"act" is exported by both .*handlers\.mjs and .*act-again\.mjs/],
])('start() rejects %s with the module and the reason', async (module, others, message) => {
  const harness = new PoolHarness({ modules: [...others, module] });
  const error = await harness.pool.start().catch((thrown) => thrown);
  expect(error).toMatchObject({ code: 'handlers_unusable', facts: { module: expect.stringMatching(module) } });
  expect(error.message).toMatch(message);
  expect(error.message).not.toContain('\n');
});
