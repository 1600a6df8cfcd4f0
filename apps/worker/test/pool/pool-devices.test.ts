import { expect, test } from '@jest/globals';
import { isAlive, PoolHarness } from './pool-harness.ts';

const needs = { gpu: 1 };

async function startPool(gpu: readonly string[]): Promise<PoolHarness> {
  const harness = new PoolHarness({ slots: 4, modules: ['devices.mjs'], devices: { gpu } });
  await harness.pool.start();
  return harness;
}

test('each attempt sees only its own devices, and a handler exits before its result frees them', async () => {
  const harness = await startPool(['3', '5']);
  const handler = harness.handle('report', null, { needs });
  const command = harness.shell('echo $CUDA_VISIBLE_DEVICES $REEVE_DEVICES_GPU', { needs });
  const both = harness.shell('echo $CUDA_VISIBLE_DEVICES', { needs: { gpu: 2 } });
  const none = harness.handle('report');
  const result = await harness.result(handler);
  expect(isAlive((result as { pid: number }).pid)).toBe(false);
  expect(result).toMatchObject({ visible: '3', devices: { gpu: ['3'] } });
  expect(await harness.result(command)).toMatchObject({ stdout: '5 5\n' });
  expect(await harness.result(both)).toMatchObject({ stdout: '3,5\n' });
  expect(await harness.result(none)).toMatchObject({ visible: '', devices: null });
});

test('a device is free again after a crash, and after a timeout that the handler ignores', async () => {
  const harness = await startPool(['0']);
  const crashed = harness.handle('crash', null, { needs });
  const stuck = harness.handle('spin', null, { needs, timeoutMs: 10 });
  const next = harness.shell('echo $CUDA_VISIBLE_DEVICES', { needs });
  expect(await harness.result(next)).toMatchObject({ stdout: '0\n' });
  expect([crashed, stuck].flatMap((spec) => harness.endsOf(spec))).toMatchObject([
    { error: { code: 'handler_exited' } },
    { error: { code: 'timed_out' } },
  ]);
});
