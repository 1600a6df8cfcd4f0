import { describe, expect, test } from '@jest/globals';
import { type DurableHandlerContext, durableHandler } from '@reeve/sdk';
import { type DurableRun, type RunDurableOptions, runHandler } from '../../src/testing.ts';
import { toRetried } from '../retries/manual-retry.ts';

type Flow = (context: DurableHandlerContext) => Promise<unknown>;

function run(flow: Flow, options?: RunDurableOptions): Promise<DurableRun> {
  return runHandler(durableHandler({ run: (_: null, context) => flow(context) }), null, { graceMs: 10, ...options });
}

function createLog() {
  const effects: string[] = [];
  const act = (name: string) => () => {
    effects.push(name);
    return name.toUpperCase();
  };
  const undo = (name: string) => ({ undo: (result: unknown) => void effects.push(`${name}(${result})`) });
  return { effects, act, undo };
}

test('a cancellation reports the undos that an added step hides, and runs the others', async () => {
  const undone: string[] = [];
  const toFlow =
    (...names: string[]): Flow =>
    async ({ step, sleep }) => {
      for (const name of names) await step(name, () => {}, { undo: () => undone.push(name) });
      await sleep('nap', '1d');
    };
  const { steps } = await run(toFlow('reserve', 'charge'), { stopAfter: '1h' });
  const { error } = await run(toFlow('reserve', 'audit', 'charge'), { steps, signal: AbortSignal.abort() });
  expect([undone, error?.undoFailed, error?.message]).toEqual([['reserve'], true, expect.stringContaining('"charge"')]);
});

test.each<[string, RunDurableOptions]>([
  ['fails', { signals: [{ name: 'go' }] }],
  ['is cancelled', { signal: AbortSignal.abort() }],
])('an undo that is added to a recorded step runs when the task %s', async (_, options) => {
  const { effects, act, undo } = createLog();
  const flow =
    (isNew: boolean): Flow =>
    async ({ step, waitForSignal }) => {
      await step('reserve', act('reserve'), isNew ? undo('release') : {});
      await step('charge', act('charge'), undo('refund'));
      await waitForSignal('go');
      throw new Error('no');
    };
  await run(flow(true), { ...options, steps: (await run(flow(false))).steps });
  expect(effects).toEqual(['reserve', 'charge', 'refund(CHARGE)', 'release(RESERVE)']);
});

describe('the retry of an undone step', () => {
  test.each<[string, Flow, Flow]>([
    ['a sleep that was still running', ({ sleep }) => sleep('patience', '1m'), async () => {}],
    ['a sleep that ended later', ({ sleep }) => sleep('patience', '1m'), ({ sleep }) => sleep('rest', '1h')],
    ['the timeout of a signal wait', ({ waitForSignal }) => waitForSignal('stop', { timeout: '1m' }), async () => {}],
  ])('wins its race against %s again', async (_, timer, next) => {
    let isBroken = true;
    const flow: Flow = async (context) => {
      const reserving = context.step('reserve', () => 'seat', { undo: () => {} });
      const winner = await Promise.race([reserving, timer(context).then(() => 'timeout')]);
      await next(context);
      if (isBroken) throw new Error('no');
      return winner;
    };
    const yesterday = (time: number) => time - 86_400_000;
    const steps = toRetried((await run(flow)).steps).map((entry) =>
      entry.wakeAt === undefined ? entry : { ...entry, wakeAt: yesterday(entry.wakeAt) },
    );
    isBroken = false;
    expect((await run(flow, { steps })).result).toBe('seat');
  });
});
