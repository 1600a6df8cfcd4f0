import { afterEach, beforeEach, describe, expect, jest, test } from '@jest/globals';
import { silent } from '@reeve/base';
import { type DurableHandlerContext, durableHandler } from '@reeve/sdk';
import { runHandler } from '../src/testing.ts';

type Flow = (context: DurableHandlerContext, delay: (ms: number) => Promise<void>) => Promise<unknown>;

const PAST_DEADLINE_MS = 120_000;

beforeEach(() => void jest.useFakeTimers({ doNotFake: ['nextTick', 'setImmediate', 'queueMicrotask'] }));

afterEach(() => {
  jest.useRealTimers();
  jest.restoreAllMocks();
});

/** Runs `flow` after a step with an undo, and then fails the task. Only the replay waits in `delay`. */
async function failAfter(flow: Flow, { undoMs = 0 } = {}) {
  const warn = jest.spyOn(silent, 'warn');
  const undo = jest.fn(async () => void (await jest.advanceTimersByTimeAsync(undoMs)));
  let passes = 0;
  const delay = async (ms: number) => {
    if (passes > 1) await new Promise((resolve) => setTimeout(resolve, ms));
  };
  const handler = durableHandler({
    async run(_: null, context) {
      passes += 1;
      await context.step('reserve', () => {}, { undo });
      await flow(context, delay);
      throw new Error('no');
    },
  });
  const { outcome } = await runHandler(handler, null, { timeoutMs: 0 });
  await jest.advanceTimersByTimeAsync(PAST_DEADLINE_MS);
  const events = warn.mock.calls.map(([fields]) => (fields as { event?: string }).event);
  return { outcome, undos: undo.mock.calls.length, events };
}

describe('the replay for the undos', () => {
  const UNDONE = { outcome: 'failed', undos: 1 };
  const charge: Flow = ({ step }, delay) => delay(500).then(() => step('charge', () => {}));
  const decline: Flow = ({ step }, delay) =>
    delay(500).then(() => step('charge', () => Promise.reject(new Error('declined')), { retries: 0 }));

  test.each<[string, Flow]>([
    ['a recorded step', charge],
    ['a failed step', decline],
    ['the end of the handler', (_, delay) => delay(500)],
    ['another timer and a step', (context, delay) => delay(30_000).then(() => charge(context, delay))],
  ])('is not abandoned in a timer that leads to %s', async (_, flow) => {
    expect(await failAfter(flow)).toEqual({ ...UNDONE, events: [] });
  });

  test('is not abandoned at a step that it has reached during the undos', async () => {
    expect(await failAfter(charge, { undoMs: 1_000 })).toEqual({ ...UNDONE, events: [] });
  });

  test('is abandoned if it misses the deadline for its next call', async () => {
    const poll: Flow = async (_, delay) => {
      for (let count = 0; count < 1_000; count += 1) await delay(1_000);
    };
    expect(await failAfter(poll)).toEqual({ ...UNDONE, events: ['handler_not_stopped'] });
  });
});

test('the replay for the undos is not abandoned if it has stopped at a misuse', async () => {
  const flow: Flow = ({ step }) => step('reserve', () => {});
  expect(await failAfter(flow)).toEqual({ outcome: 'failed', undos: 1, events: [] });
});
