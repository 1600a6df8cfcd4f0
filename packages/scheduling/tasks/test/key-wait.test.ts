import { expect, test } from '@jest/globals';
import { buildKeyWait } from '../src/lifecycle/key-wait.ts';

const at = (now: number) => ({ now, random: () => 0 });

test('buildKeyWait() keeps the counters, and waits longer the longer the key is missing, up to an hour', () => {
  const retry = { attempts: 2, workersLost: 1, deferrals: 1, notBefore: 0 };
  const first = buildKeyWait({ retry, isCancelled: false }, at(5_000));
  expect(first).toEqual({ ...retry, awaitsKeySince: 5_000, notBefore: 6_000 });
  const delay = (now: number) => buildKeyWait({ retry: first, isCancelled: false }, at(now)).notBefore - now;
  expect([delay(45_000), delay(1e9)]).toEqual([10_000, 3_600_000]);
});

test('buildKeyWait() lets neither a pending signal nor a cancellation wake the task again at once', () => {
  const retry = { attempts: 1, workersLost: 1, notBefore: 9e9, suspended: { signals: ['go'] } };
  const record = buildKeyWait({ retry, isCancelled: true }, at(0));
  expect([record.suspended, record.cleaningUp]).toEqual([{ until: 1_000 }, true]);
});
