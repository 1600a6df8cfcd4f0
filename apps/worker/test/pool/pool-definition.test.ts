import { describe, expect, test } from '@jest/globals';
import { AMPLE_GRACE_MS, type HarnessOptions, PoolHarness } from './pool-harness.ts';

const create = (options: HarnessOptions) =>
  new PoolHarness({ modules: ['defined.mjs'], graceMs: AMPLE_GRACE_MS, ...options });

describe.each(['own', 'shared'] as const)('a worker definition in %s processes', (processes) => {
  test('exposes only its handlers, and runs onStart, middleware, the logger, onError and onStop', async () => {
    const harness = create({ processes });
    expect(await harness.pool.start()).toEqual(['greet', 'arm']);
    const greet = harness.handle('greet', 'Ada', { tags: { tenant: 'acme' }, attempt: 2 });
    const seen = { handler: 'greet', queue: 'default', tags: { tenant: 'acme' }, attempt: 2, payload: 'Ada' };
    const result = (await harness.result(greet)) as { pid: number };
    expect(result).toMatchObject({ text: 'hello Ada', events: ['started', seen] });
    expect(harness.events('task_log')).toMatchObject([{ taskId: greet.taskId, handler: 'greet', name: 'Ada' }]);

    const file = harness.file('hooks');
    await harness.end(harness.handle('arm', { file, fails: 'first' }, { retriesLeft: 1 }));
    await harness.end(harness.handle('arm', { file, fails: 'last' }));
    await harness.pool.stop();
    const lines = harness.lines('hooks');
    expect(lines.slice(0, 2).sort()).toEqual(['handler_failed false last', 'handler_failed true first']);
    expect(lines.slice(2)).toEqual([`stopped ${result.pid}`]);
  });

  test('stops a recycled process, and starts no attempt in it after onStop has begun', async () => {
    const harness = create({ processes, recycleTasks: 1 });
    await harness.pool.start();
    const arm = () => harness.result(harness.handle('arm', { file: harness.file('hooks') }));
    const pids = await Promise.all([arm(), arm()]);
    await harness.pool.stop();
    expect([...harness.lines('hooks')].sort()).toEqual(pids.map((pid) => `stopped ${pid}`).sort());
  });
});

test('a failing onStop is logged', async () => {
  const harness = create({});
  await harness.pool.start();
  await harness.end(harness.handle('arm', { stop: 'throws' }));
  await harness.pool.stop();
  expect(harness.events('worker_hook_failed')).toMatchObject([{ hook: 'onStop', reason: 'pool is closed' }]);
});

test('a hanging onStop does not prevent the shutdown', async () => {
  const harness = create({ graceMs: 50 });
  await harness.pool.start();
  await harness.end(harness.handle('arm', { stop: 'hangs' }));
  await expect(harness.pool.stop()).resolves.toBeUndefined();
});

test('a failing onStart prevents the worker from starting', async () => {
  await expect(create({ modules: ['start-fails.mjs'] }).pool.start()).rejects.toMatchObject({
    code: 'handlers_unusable',
    message: expect.stringMatching(/onStart.*database is down/),
  });
});

test('a batch handler in a child process ends each task of a bundle, without one that was cancelled in the queue', async () => {
  const harness = create({ modules: ['batch.mjs'] });
  await harness.pool.start();
  const specs = [...harness.addBundle('act', ['crash', 'a', 'fail']), ...harness.addBundle('act', ['b', 'crash'])];
  harness.pool.abort(specs[0] as (typeof specs)[number], 'cancelled');
  const ends = await Promise.all(specs.map(async (spec) => (await harness.error(spec))?.code ?? harness.result(spec)));
  expect(ends).toEqual(['cancelled', 'a', 'handler_failed', 'handler_exited', 'handler_exited']);
});
