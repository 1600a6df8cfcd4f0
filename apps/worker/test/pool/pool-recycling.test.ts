import { describe, expect, test } from '@jest/globals';
import { PoolHarness } from './pool-harness.ts';

async function start(options: ConstructorParameters<typeof PoolHarness>[0]): Promise<PoolHarness> {
  const harness = new PoolHarness({ modules: ['leaking.mjs'], ...options });
  await harness.pool.start();
  return harness;
}

describe.each(['own', 'shared'] as const)('runner recycling with %s processes', (processes) => {
  test('a slow leak fails no task, not even an at-most-once one', async () => {
    const harness = await start({ processes, memoryMaxMb: 64 });
    const specs = Array.from({ length: 40 }, (_, at) =>
      harness.handle('leak', { megabytes: 3 }, { repeat: processes === 'own' && at % 2 === 0 ? 'once' : 'repeatable' }),
    );
    for (const spec of specs) expect(await harness.end(spec)).toMatchObject({ kind: 'succeeded' });
    expect(harness.events('runner_recycled')).toContainEqual(expect.objectContaining({ reason: 'heap' }));
    expect(harness.events('attempt_restarted')).toEqual([]);
  });

  test('a process is replaced after recycleTasks attempts', async () => {
    const harness = await start({ processes, recycleTasks: 2 });
    const pids = await Promise.all([1, 2, 3, 4].map(() => harness.result(harness.handle('leak'))));
    expect(pids).toEqual([pids[0], pids[0], pids[2], pids[2]]);
    expect(pids[0]).not.toBe(pids[2]);
  });
});

test('an attempt that runs out of memory in a used process restarts in a new one, once', async () => {
  const harness = await start({ memoryMaxMb: 64 });
  const first = await harness.result(harness.handle('leak', { megabytes: 45 }));
  const second = await harness.result(harness.handle('leak', { megabytes: 45 }));
  expect(second).toEqual(expect.any(Number));
  expect(second).not.toBe(first);
  expect(await harness.error(harness.handle('leak', { megabytes: 500 }))).toMatchObject({ code: 'handler_exited' });
  expect(harness.events('attempt_restarted')).toHaveLength(2);
});
