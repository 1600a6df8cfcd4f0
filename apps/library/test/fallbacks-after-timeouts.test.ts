import { once } from 'node:events';
import { describe, expect, test } from '@jest/globals';
import { type DurableHandlerContext, durableHandler, type JournalEntry, type StepContext } from '@reeve/sdk';
import { applyRepeatCaught, describeCaughtFailures, RUN_END_ENTRY, toResumedJournal } from '@reeve/tasks/journal';
import { listAllEntries } from '../src/testing/run-durable.ts';
import { runHandler } from '../src/testing.ts';

type Trigger = 'signal timeout' | 'failed step';
type Edit = (entries: readonly JournalEntry[]) => readonly JournalEntry[];

interface Calls extends Pick<DurableHandlerContext, 'step'> {
  /** Is false in the first run, and charges the card if a retry repeats it. */
  readonly pay: () => Promise<boolean>;
  /** Throws in the first run. */
  readonly failOnce: () => void;
  /** Outlasts its step's timeout in the first run. */
  readonly hangOnce: (context: StepContext) => unknown;
}
type Flow = (calls: Calls) => Promise<unknown>;

const pass = () => {};
const SEAT = { undo: pass };

/** Runs `flow` until it fails, and retries it once. */
async function retry(trigger: Trigger, flow: Flow, edit: Edit = (entries) => entries) {
  let isRetry = false;
  let isCharged = false;
  const failOnce = () => {
    if (!isRetry) throw new Error('down');
  };
  const hangOnce = ({ signal }: StepContext) => isRetry || once(signal, 'abort');
  const order = durableHandler({
    async run(_: null, { step, waitForSignal }) {
      const pay = async () => {
        const call = trigger === 'failed step' ? step('card', failOnce) : waitForSignal('card', { timeout: '1h' });
        const isPaid = await call.then(
          (signal) => trigger === 'failed step' || Boolean(signal),
          () => false,
        );
        isCharged ||= isPaid;
        return isPaid;
      };
      await flow({ step, pay, failOnce, hangOnce });
    },
  });
  const first = await runHandler(order, null, { graceMs: 10 });
  expect(first.outcome).toBe('failed');
  isRetry = true;
  const steps = toResumedJournal(edit(listAllEntries(first.steps)));
  const { outcome } = await runHandler(order, null, { graceMs: 10, steps, signals: [{ name: 'card' }] });
  return { outcome, isCharged, log: first.log };
}

const KEPT = { outcome: 'succeeded', isCharged: false };
const REPEATED = { outcome: 'succeeded', isCharged: true };

const crash: Edit = (entries) => entries.filter(({ name }) => name !== RUN_END_ENTRY);
const repeatCaught: Edit = (entries) => applyRepeatCaught(entries, { loadedRun: 0, retried: { repeatCaughtRun: 1 } });

const failUndo: Flow = async ({ step, pay, failOnce }) => {
  if (!(await pay())) await step('invoice', pass, { undo: failOnce });
  await step('ticket', failOnce);
};

const undoInvoice: Flow = async ({ step, pay, failOnce }) => {
  if (!(await pay())) await step('invoice', pass, { undo: pass });
  await step('ticket', failOnce);
};

const throwOwnError: Flow = async ({ step, pay }) => {
  await step('seat', pass, SEAT);
  if (!(await pay())) await step('invoice', pass);
  throw new Error('no address');
};

describe.each<Trigger>(['signal timeout', 'failed step'])('a retry after a %s', (trigger) => {
  describe.each<[string, Edit | undefined]>([
    ['that has recorded its end', undefined],
    ['that was cut off', crash],
  ])('in a run %s', (_, edit) => {
    test.each<[string, Flow]>([
      ['whose undo has failed', failUndo],
      [
        'that has timed out without an undo',
        async ({ step, pay, hangOnce }) => {
          await step('seat', pass, SEAT);
          if (!(await pay())) await step('invoice', hangOnce, { timeout: 20 });
        },
      ],
      [
        'that has succeeded without an undo',
        async ({ step, pay, failOnce }) => {
          await step('seat', pass, SEAT);
          if (!(await pay())) await step('invoice', pass);
          await step('ticket', failOnce);
        },
      ],
    ])('keeps to a fallback %s', async (_, flow) => {
      expect(await retry(trigger, flow, edit)).toMatchObject(KEPT);
    });

    test('repeats the call if its fallback was undone', async () => {
      expect(await retry(trigger, undoInvoice, edit)).toMatchObject(REPEATED);
    });

    test('repeats the call if its fallback has only thrown', async () => {
      const flow: Flow = async ({ step, pay, failOnce }) => {
        await step('seat', pass, SEAT);
        if (!(await pay())) await step('invoice', failOnce);
      };
      expect(await retry(trigger, flow, edit)).toMatchObject(REPEATED);
    });

    test('with repeatCaught repeats only a step', async () => {
      const retried = await retry(trigger, failUndo, (entries) => repeatCaught(edit?.(entries) ?? entries));
      expect(retried).toMatchObject(trigger === 'failed step' ? REPEATED : KEPT);
    });
  });

  test('keeps to a fallback that has followed the failure which the handler throws', async () => {
    const flow: Flow = async ({ step, pay, failOnce }) => {
      await step('seat', pass, SEAT);
      const [ticket] = await Promise.allSettled([step('ticket', failOnce)]);
      if (!(await pay())) await step('invoice', pass);
      if (ticket.status === 'rejected') throw ticket.reason;
    };
    expect(await retry(trigger, flow)).toMatchObject(KEPT);
  });

  test('keeps to a fallback if the handler throws its own error again', async () => {
    expect(await retry(trigger, throwOwnError)).toMatchObject({ outcome: 'failed', isCharged: false });
  });

  test('repeats a call without an alternative if the handler throws its own error again', async () => {
    const flow: Flow = async ({ step, pay }) => {
      await step('seat', pass, SEAT);
      const isPaid = await pay();
      await step('report', pass);
      if (!isPaid) throw new Error('not paid');
    };
    expect(await retry(trigger, flow)).toMatchObject(REPEATED);
  });

  test('is explained in the log with the option that repeats the call', async () => {
    const { log } = await retry(trigger, throwOwnError);
    const options = log.match(/--[a-z-]+/g);
    expect(options).toEqual([trigger === 'failed step' ? '--repeat-caught' : '--from']);
  });
});

describe.each<Trigger>(['signal timeout', 'failed step'])(
  'a retry that fails between a %s and its fallback',
  (trigger) => {
    test.each([
      ['has no undo', {}],
      ['has an undo that fails', { undo: () => Promise.reject(new Error('down')) }],
    ])('leaves the next retry on that branch if the fallback %s', async (_, options) => {
      let run = 0;
      const paid: string[] = [];
      const failIn = (failing: number) => () => (run === failing ? Promise.reject(new Error('down')) : true);
      const order = durableHandler({
        async run(_: null, { step, waitForSignal }) {
          const card = trigger === 'failed step' ? step('card', failIn(0)) : waitForSignal('card', { timeout: '1h' });
          const isPaid = await card.then(Boolean, () => false);
          await step('pack', failIn(1), SEAT);
          if (isPaid) paid.push('card');
          else await step('invoice', () => void paid.push('invoice'), options);
          await step('ticket', failIn(0));
        },
      });
      let end = await runHandler(order, null);
      for (run = 1; run <= 2; run += 1) {
        const steps = toResumedJournal(listAllEntries(end.steps));
        end = await runHandler(order, null, { steps, signals: [{ name: 'card' }] });
      }
      expect([end.outcome, paid]).toEqual(['succeeded', ['invoice']]);
    });
  },
);

test('the retry of a reminder loop that has ended in an error names the wait to retry from', async () => {
  const signUp = durableHandler({
    async run(_: null, { step, waitForSignal }) {
      await step('seat', pass, SEAT);
      for (const round of [1, 2]) {
        if (await waitForSignal(`confirm ${round}`, { signals: ['confirm'], timeout: '1d' })) return;
        await step(`remind ${round}`, pass);
      }
      throw new Error('never confirmed');
    },
  });
  const entries = listAllEntries((await runHandler(signUp, null)).steps);
  expect(describeCaughtFailures(entries, { wasRetried: false, canRepeat: true })).toContain('--from "confirm 2"');
});
