import { expect, test } from '@jest/globals';
import type { AttemptSpec, StartAnswer } from '@reeve/execution';
import { eventually } from '@reeve/testkit';
import { PoolHarness } from './pool-harness.ts';

const answers = new Map<AttemptSpec, (answer: StartAnswer) => void>();
const harness = new PoolHarness({
  announceStart: (execution) => new Promise((resolve) => answers.set(execution, resolve)),
});
const TO_ANNOUNCE = { repeat: 'once', start: 'announced' } as const;

async function answer(execution: AttemptSpec, how: StartAnswer): Promise<void> {
  const settle = await eventually(() => answers.get(execution), { what: 'the start is announced' });
  settle(how);
}

test('what is to be announced starts after that, one for each slot', async () => {
  await harness.pool.start();
  const first = harness.handle('answer', 1, TO_ANNOUNCE);
  const second = harness.shell('exit 0', TO_ANNOUNCE);
  await eventually(() => answers.has(first), { what: 'the first is announced' });
  expect([answers.has(second), harness.endsOf(first)]).toEqual([false, []]);
  await answer(first, 'announced');
  expect(await harness.result(first)).toBe(1);
  await answer(second, 'announced');
  expect(await harness.result(second)).toMatchObject({ exitCode: 0 });
});

test('what is withheld does not start, holds up nobody, and can be cancelled', async () => {
  const withheld = harness.handle('answer', 1, TO_ANNOUNCE);
  await answer(withheld, 'withheld');
  expect(await harness.result(harness.handle('answer', 2))).toBe(2);
  expect(harness.endsOf(withheld)).toEqual([]);
  harness.pool.abort(withheld, 'cancelled');
  expect(await harness.error(withheld)).toMatchObject({ code: 'cancelled' });
});
