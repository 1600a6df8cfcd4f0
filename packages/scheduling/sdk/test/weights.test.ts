import { expect, test } from '@jest/globals';
import { Stage } from './stage.ts';

test('weights are set, listed and removed, whatever characters the fairness key has', async () => {
  const { weights } = await (await Stage.open()).reeve();
  await weights.set('org/ann@example.com', 0.5);
  await weights.set('acme', 3);
  expect(await weights.list()).toEqual([
    { fairnessKey: 'acme', weight: 3 },
    { fairnessKey: 'org/ann@example.com', weight: 0.5 },
  ]);
  expect([await weights.remove('acme'), await weights.remove('acme')]).toEqual([true, false]);
  for (const weight of [0, Number.NaN, 10_001, '3' as never])
    await expect(weights.set('acme', weight)).rejects.toMatchObject({ code: 'invalid_argument' });
  for (const key of ['', '漢'.repeat(128)])
    await expect(weights.set(key, 2)).rejects.toMatchObject({ code: 'invalid_argument' });
  expect(await weights.list()).toHaveLength(1);
});

test('shares and waiting reasons report the slots that each tenant holds', async () => {
  const stage = await Stage.open();
  const reeve = await stage.reeve();
  const submit = (fairnessKey: string) => reeve.submit('resize', null, { fairnessKey });
  await reeve.weights.set('acme', 3);
  await stage.addPrimary('m1');
  await stage.addWorker('w1', [(await submit('acme')).taskId, (await reeve.submit('resize')).taskId]);
  expect(await reeve.weights.shares()).toEqual(
    expect.arrayContaining([
      { queue: 'default', fairnessKey: 'acme', weight: 3, running: 1, total: 2 },
      { queue: 'default', weight: 1, running: 1, total: 2 },
    ]),
  );
  const reason = { code: 'fair_share', message: expect.stringContaining('acme (weight 3) holds 1 of the 2') };
  expect(await (await submit('acme')).describe()).toMatchObject({ reason });
  expect(await reeve.status()).toMatchObject({ reasons: [reason] });
});
