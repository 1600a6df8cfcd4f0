import { describe, expect, jest, test } from '@jest/globals';
import { deferred } from '@reeve/base';
import { newTaskId, type TaskId, type WakeConditions } from '@reeve/tasks';
import { Suspender, type SuspenderOptions, type Wait } from '../src/engine/suspender.ts';

const ids = Array.from({ length: 1_500 }, (_, index) => newTaskId(index + 1, new Uint8Array(16)));
const [first, second, third] = ids as [TaskId, TaskId, TaskId];

type Setting = Pick<SuspenderOptions, 'onIdle'> & { readonly work?: Promise<void> };

/** Starts the waits at time 0, and reports the time and the conditions of the suspension. */
async function suspend(waits: readonly Wait[], { work, ...options }: Setting = {}) {
  let now = 0;
  let suspension: { at: number; conditions: WakeConditions } | undefined;
  const wait = async ({ until = 0 }: WakeConditions, signal?: AbortSignal) => {
    await new Promise((resolve) => setImmediate(resolve));
    if (signal?.aborted !== true) now = Math.max(now, until);
  };
  const suspender = new Suspender({
    ...options,
    journal: { now: () => now, wait },
    onSuspend: (conditions) => {
      suspension = { at: now, conditions };
    },
  });
  for (const one of waits) void suspender.wait(one, deferred().promise);
  if (work !== undefined) void suspender.work(() => work);
  for (let turn = 0; turn < 3; turn += 1) await wait({});
  return suspension;
}

describe('Suspender', () => {
  test('suspends at once for long timers, until the earliest', async () => {
    expect(await suspend([{ until: 9_000 }, { until: 5_000 }])).toEqual({ at: 0, conditions: { until: 5_000 } });
  });

  test('lingers for signals and children', async () => {
    expect(await suspend([{ until: 9_000 }, { signals: ['a', 'b'] }, { signals: ['b'] }, { taskId: first }])).toEqual({
      at: 2_020,
      conditions: { until: 9_000, signals: ['a', 'b'], anyOf: [first] },
    });
  });

  test.each([
    ['frees the slot at once for a long timer', { until: 9_000 }, 1],
    ['keeps the slot while a signal may arrive', { signals: ['a'] }, 0],
  ])('%s', async (_, wait, calls) => {
    const onIdle = jest.fn(() => () => {});
    await suspend([wait], { onIdle });
    expect(onIdle).toHaveBeenCalledTimes(calls);
  });

  test('does not suspend during work', async () => {
    expect(await suspend([{ until: 9_000 }], { work: deferred().promise })).toBeUndefined();
  });

  test('lists the last 1,000 tasks of a group', async () => {
    const group = {};
    const suspension = await suspend(ids.map((taskId) => ({ taskId, group })));
    expect(suspension?.conditions).toEqual({ allOf: ids.slice(500) });
  });

  test('resumes for a second group without waiting for the first', async () => {
    const group = {};
    const suspension = await suspend([
      { taskId: first, group: {} },
      { taskId: second, group },
      { taskId: third, group },
    ]);
    expect(suspension?.conditions).toEqual({ allOf: [first], anyOf: [third] });
  });

  test('does not suspend while more single tasks are awaited than a record can list', async () => {
    expect(await suspend(ids.map((taskId) => ({ taskId })))).toBeUndefined();
  });
});
