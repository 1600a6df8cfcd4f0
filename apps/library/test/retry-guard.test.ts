import { afterEach, describe, expect, jest, test } from '@jest/globals';
import { deferred } from '@reeve/base';
import { type DurableHandlerContext, durableHandler } from '@reeve/sdk';
import type { JournalEntry } from '@reeve/tasks';
import { OPEN_BLOCK_ENTRY } from '@reeve/tasks/journal';
import { RetryGuard } from '../../../packages/scheduling/execution/src/durable/retry-guard.ts';
import { VirtualTime } from '../src/testing/virtual-time.ts';
import { type RunDurableOptions, runHandler } from '../src/testing.ts';

type Act = (name: string) => Promise<unknown>;
type Flow = (act: Act, context: DurableHandlerContext) => Promise<unknown>;

/** The journal of an attempt that has crashed in the step `log` of a `finally` block. */
const CRASHED: readonly JournalEntry[] = [
  { name: 'charge', kind: 'step', state: 'succeeded', order: 1, startedAt: 0, finishedAt: 0 },
  { name: OPEN_BLOCK_ENTRY, kind: 'step', state: 'failed', value: { steps: ['log'], submits: 0 }, startedAt: 0 },
];

async function run(flow: Flow, options: RunDurableOptions = { steps: CRASHED }) {
  const effects: string[] = [];
  const handler = durableHandler({
    run: (_: null, context) => flow((name) => context.step(name, () => void effects.push(name)), context),
  });
  const { outcome, error } = await runHandler(handler, null, { graceMs: 10, ...options });
  return { end: error?.code ?? outcome, effects: effects.sort() };
}

/** A timer outside steps. It fires during the first pause of the engine that is long enough. */
function createTimer(delayMs: number) {
  const fired = deferred<void>();
  const elapsedMs: number[] = [];
  const { pause } = VirtualTime.prototype;
  jest.spyOn(VirtualTime.prototype, 'pause').mockImplementation(async function (this: VirtualTime, ms, signal) {
    await pause.call(this, ms, signal);
    if (!signal.aborted && ms >= delayMs) fired.resolve();
    await pause.call(this, ms, signal);
    await pause.call(this, ms, signal);
    if (!signal.aborted) elapsedMs.push(ms);
  });
  return { fired: fired.promise, elapsedMs };
}

async function chargeAfter(timer: Promise<void> | undefined, act: Act): Promise<void> {
  await timer;
  try {
    await act('charge');
  } finally {
    await act('log');
  }
}

afterEach(() => {
  jest.restoreAllMocks();
});

describe('the check for a skipped clean-up', () => {
  test.each([3_000, 59_000])('waits for a branch with a timer of %i ms after a crash', async (delayMs) => {
    const { fired } = createTimer(delayMs);
    const ended = await run((act) => Promise.all([act('ship'), chargeAfter(fired, act)]));
    expect(ended).toEqual({ end: 'succeeded', effects: ['log', 'ship'] });
  });

  test('waits for a branch with a timer after the handler has thrown', async () => {
    const { fired } = createTimer(3_000);
    const flow: Flow = async (act, { attempt }) => {
      const check = async () => {
        try {
          if (attempt === 1) throw new Error('flaky');
          await fired;
        } finally {
          await act('log');
        }
      };
      await Promise.all([attempt > 1 && act('ship'), check()]);
    };
    expect(await run(flow, { retries: 1 })).toEqual({ end: 'succeeded', effects: ['log', 'ship'] });
  });

  test('fails the task sooner after the handler has thrown', async () => {
    const { elapsedMs } = createTimer(0);
    const flow: Flow = async (act, { attempt }) => {
      try {
        if (attempt === 1) throw new Error('flaky');
        await act('charge');
      } catch (error) {
        await act('release');
        throw error;
      }
    };
    expect(await run(flow, { retries: 1 })).toEqual({ end: 'clean_up_skipped', effects: ['release'] });
    expect(Math.max(...elapsedMs)).toBe(10_000);
  });

  test('fails the task at its deadline, without starting a step', async () => {
    const { fired } = createTimer(61_000);
    const ended = await run((act) => Promise.all([act('ship'), chargeAfter(fired, act)]));
    expect(ended).toEqual({ end: 'clean_up_skipped', effects: [] });
  });

  test("fails the task before the task's timeout", async () => {
    const { elapsedMs } = createTimer(0);
    const flow: Flow = (act) => act('charge').then(() => act('ship'));
    expect(await run(flow, { steps: CRASHED, timeoutMs: 20_000 })).toEqual({ end: 'clean_up_skipped', effects: [] });
    expect(elapsedMs).toEqual([10_000]);
  });

  test('does not wait for its deadline if the handler has returned', async () => {
    const { elapsedMs } = createTimer(0);
    expect(await run((act) => act('charge'))).toEqual({ end: 'clean_up_skipped', effects: [] });
    expect(elapsedMs).toEqual([2_000]);
  });

  test('stops waiting for its deadline when the handler returns', async () => {
    const { fired, elapsedMs } = createTimer(3_000);
    expect(await run((act) => Promise.race([act('ship'), fired]))).toEqual({ end: 'clean_up_skipped', effects: [] });
    expect(elapsedMs).toEqual([2_000]);
  });

  test('leaves the decision to the next attempt if the worker drains', async () => {
    const { fired, elapsedMs } = createTimer(3_000);
    const create = jest.spyOn(RetryGuard, 'create');
    void fired.then(() => create.mock.calls[0]?.[0].handOver());
    const isFirst = () => create.mock.calls.length === 1;
    const flow: Flow = (act) =>
      Promise.all([act('ship'), chargeAfter(isFirst() ? deferred<void>().promise : fired, act)]);
    expect(await run(flow)).toEqual({ end: 'succeeded', effects: ['log', 'ship'] });
    expect(elapsedMs).toEqual([]);
  });
});

describe('the check for a missing changed() call', () => {
  /** The timer delays the call only when the task resumes from its first sleep. */
  function createHandler(timer: Promise<void>) {
    let passes = 0;
    return durableHandler({
      run: async (_: null, { changed, sleep }) => {
        passes += 1;
        const ask = async () => {
          if (passes > 1) await timer;
          return changed('pricing');
        };
        await Promise.all([sleep('nap', '1d'), ask()]);
      },
    });
  }

  test('waits for a branch with a timer if this code has recorded the call', async () => {
    const { fired } = createTimer(3_000);
    expect((await runHandler(createHandler(fired), null, { stopAfter: '25h' })).outcome).toBe('succeeded');
  });

  test('hands the task back after the usual pause on other code', async () => {
    const { fired, elapsedMs } = createTimer(3_000);
    const { steps } = await runHandler(createHandler(fired), null, { stopAfter: '1h' });
    const oldHandler = durableHandler({ run: (_: null, { sleep }) => sleep('nap', '1d') });
    expect((await runHandler(oldHandler, null, { steps })).waitingFor).toMatchObject({ missingChange: 'pricing' });
    expect(Math.max(...elapsedMs)).toBe(2_000);
  });
});
