import { afterEach, beforeEach, expect, jest, test } from '@jest/globals';
import { codeOf } from '@reeve/base';
import { sleep } from '@reeve/base/timers';
import { ReeveError } from '../src/reeve-error.ts';
import { readOnceRelayed } from '../src/results/outbox-rows.ts';

const OUTAGE_MS = 23_000;
const PENDING = new ReeveError({ code: 'task_unknown', reason: 'outbox_pending' }, 'The task does not exist.');
const NO_HISTORY = new ReeveError({ code: 'history_unavailable' }, 'Task history is unavailable.');

beforeEach(() => void jest.useFakeTimers());
afterEach(() => void jest.useRealTimers());

/** Returns the result or the error code, in virtual time. `read` gets the number of the read, starting at 1. */
async function settle(read: (nth: number) => Promise<string>, timeoutMs?: number): Promise<string | undefined> {
  let reads = 0;
  const outcome = readOnceRelayed(() => read(++reads), timeoutMs).catch(codeOf);
  await jest.runAllTimersAsync();
  return outcome;
}

/** One read waits for the coordinators, and the relay needs a few more reads after that. */
const withOutage = (stalled: number, error: ReeveError) => async (nth: number) => {
  if (nth === stalled) await sleep(OUTAGE_MS);
  if (nth < stalled + 8) throw error;
  return 'found';
};

test.each([
  [1, PENDING],
  [4, PENDING],
  [1, NO_HISTORY],
])('readOnceRelayed() still waits for the relay after an outage during read %i', async (stalled, error) => {
  expect(await settle(withOutage(stalled, error))).toBe('found');
});

test("readOnceRelayed() does not read again after the caller's timeout", async () => {
  expect(await settle(withOutage(1, PENDING), OUTAGE_MS)).toBe('task_unknown');
});

test('readOnceRelayed() gives up if the relay stays down', async () => {
  expect(await settle(async (nth) => (nth < 40 ? Promise.reject(PENDING) : 'found'))).toBe('task_unknown');
});

test('readOnceRelayed() gives up if every search of history hangs', async () => {
  const read = async (nth: number) => (nth < 3 ? sleep(5_000).then(() => Promise.reject(NO_HISTORY)) : 'found');
  expect(await settle(read)).toBe('history_unavailable');
});
