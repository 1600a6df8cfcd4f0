import { afterEach, beforeEach, expect, jest, test } from '@jest/globals';
import { fleetSpec } from '../../../packages/scheduling/fleets/test/fake-cluster.ts';
import { followRollout } from '../src/fleets/follow-rollout.ts';
import { captureOutput } from './capture-output.ts';

const MINUTE = 60_000;
const spec = fleetSpec({ drainMs: 10 * MINUTE, roll: { ...fleetSpec().roll, deadlineMs: 5 * MINUTE } });

beforeEach(() => void jest.useFakeTimers({ now: 0 }));
afterEach(() => void jest.useRealTimers());

/** Follows fleets whose states depend on the minutes that have passed. */
async function follow(states: Record<string, (minutes: number) => object>) {
  const { output, written } = captureOutput();
  const record = { revisions: [{ revision: 1, spec }] };
  const store = {
    readHostReports: async () => [],
    find: async (name: string) => ({ name, record, state: states[name]?.(Date.now() / MINUTE) }),
  };
  const context = { output, signal: new AbortController().signal };
  const following = followRollout(context as never, store as never, Object.keys(states));
  await jest.runAllTimersAsync();
  return { exitCode: await following, minutes: Math.floor(Date.now() / MINUTE), text: written.stderr };
}

const drained = () => ({ problem: 'every host is drained' });

test('gives up on a rollout without progress, after it has named the cause', async () => {
  const { exitCode, minutes, text } = await follow({ shop: drained });
  expect([exitCode, minutes]).toEqual([124, 25]);
  expect(text).toMatch(/^shop {2}0 of 2 healthy: every host is drained\nshop {2}no progress for 25.*continues/);
});

test('waits for a long rollout as long as it makes progress', async () => {
  const shop = (minutes: number) => (minutes < 40 ? { problem: `host ${Math.floor(minutes / 20)}` } : { good: 1 });
  expect(await follow({ shop })).toMatchObject({ exitCode: 0, minutes: 40 });
});

test('exits with 1 if one fleet fails and another stalls', async () => {
  const mail = () => ({ failed: { revision: 1, reason: 'crashed' } });
  expect(await follow({ shop: drained, mail })).toMatchObject({ exitCode: 1, minutes: 25 });
});
