import { afterEach, expect, jest, test } from '@jest/globals';
import { ReconnectingClient } from '../src/connection/reconnecting-client.ts';

afterEach(() => {
  jest.useRealTimers();
});

test('ReconnectingClient spaces the retries of throttled operations, and completes them all', async () => {
  jest.useFakeTimers();
  const client = { state: 'connected' } as never;
  const connection = new ReconnectingClient({
    client,
    open: async () => client,
    connect: '',
    root: '/reeve',
    timeoutMs: 30_000,
  });
  let [tries, isFull] = [0, true];
  const write = async () => {
    tries += 1;
    if (isFull) throw Object.assign(new RangeError('full'), { code: 'throttled_op' });
  };
  const writes = Promise.all(Array.from({ length: 1_000 }, () => connection.run(write)));
  await jest.advanceTimersByTimeAsync(5_000);
  expect(tries).toBeLessThanOrEqual(1_000 + 500);
  isFull = false;
  await jest.advanceTimersByTimeAsync(11_000);
  await expect(writes).resolves.toHaveLength(1_000);
});
