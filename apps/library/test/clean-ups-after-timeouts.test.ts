import { describe, expect, test } from '@jest/globals';
import { type DurableHandlerContext, durableHandler } from '@reeve/sdk';
import { toResumedJournal } from '@reeve/tasks/journal';
import { atSite } from '../../../packages/scheduling/execution/src/durable/code-lookup/reported-site.ts';
import { listAllEntries } from '../src/testing/run-durable.ts';
import { runHandler } from '../src/testing.ts';

interface Calls extends Pick<DurableHandlerContext, 'step'> {
  /** Is false in the first run, and true in the retry. */
  readonly confirm: (name?: string) => Promise<boolean>;
  readonly isRetry: boolean;
}
type Flow = (calls: Calls) => Promise<unknown>;
type Confirm = (context: DurableHandlerContext, name: string) => Promise<unknown>;

const pass = () => {};
const wait: Confirm = ({ waitForSignal }, name) => waitForSignal(name, { timeout: '1h' });
/** An HTTP worker reports no site for a wait. */
const waitRemotely: Confirm = (...args) => atSite(undefined, () => wait(...args));

/** Charges, runs `flow` until it fails, and retries it once. Returns what the retry has done. */
async function retry(flow: Flow, { ask = wait, hasUndo = true } = {}) {
  const confirmed: string[] = [];
  const toHandler = (isRetry: boolean) =>
    durableHandler({
      async run(_: null, context) {
        await context.step('charge', pass, hasUndo ? { undo: pass } : {});
        const confirm = async (name = 'confirm') => {
          const isConfirmed = Boolean(await ask(context, name));
          if (isConfirmed && !confirmed.includes(name)) confirmed.push(name);
          return isConfirmed;
        };
        await flow({ step: context.step, confirm, isRetry });
      },
    });
  const first = await runHandler(toHandler(false), null, { graceMs: 10 });
  expect(first.outcome).toBe('failed');
  const steps = toResumedJournal(listAllEntries(first.steps));
  const signals = [{ name: 'confirm' }, { name: 'second' }];
  const { outcome } = await runHandler(toHandler(true), null, { graceMs: 10, steps, signals });
  return { outcome, confirmed };
}

const REPEATED = { outcome: 'succeeded', confirmed: ['confirm'] };
const KEPT = { outcome: 'failed', confirmed: [] };

const unlock: Flow = async ({ step, confirm }) => {
  try {
    if (!(await confirm())) throw new Error('not confirmed');
  } finally {
    await step('unlock', pass);
  }
};

const fallBackInCleanUp: Flow = async ({ step, confirm }) => {
  try {
    throw new Error('no seat');
  } finally {
    if (!(await confirm())) await step('voucher', pass);
  }
};

describe('a retry after an undo and a signal timeout', () => {
  test.each<[string, Flow]>([
    ['a finally block', unlock],
    [
      'a catch block that rethrows',
      async ({ step, confirm }) => {
        try {
          if (!(await confirm())) throw new Error('not confirmed');
        } catch (error) {
          await step('sorry', pass);
          throw error;
        }
      },
    ],
    [
      'a branch that throws, and a finally block',
      async ({ step, confirm }) => {
        try {
          if (!(await confirm())) {
            await step('sorry', pass);
            throw new Error('not confirmed');
          }
        } finally {
          await step('unlock', pass);
        }
      },
    ],
    [
      'the finally block of a bug',
      async ({ step, confirm }) => {
        try {
          if (!(await confirm())) throw new TypeError('undefined has no payload');
        } finally {
          await step('unlock', pass);
        }
      },
    ],
  ])('waits again if only %s has followed', async (_, flow) => {
    expect(await retry(flow)).toEqual(REPEATED);
  });

  test.each<[string, Flow]>([
    [
      'a conditional branch',
      async ({ step, confirm, isRetry }) => {
        try {
          if (!(await confirm())) await step('invoice', pass);
          if (!isRetry) throw new Error('no seat');
        } finally {
          await step('unlock', pass);
        }
      },
    ],
    [
      'a catch block',
      async ({ step, confirm, isRetry }) => {
        try {
          try {
            if (!(await confirm())) throw new Error('not confirmed');
          } catch {
            await step('invoice', pass);
          }
          if (!isRetry) throw new Error('no seat');
        } finally {
          await step('unlock', pass);
        }
      },
    ],
  ])('keeps the timeout that has led to a fallback in %s', async (_, flow) => {
    expect(await retry(flow)).toEqual({ outcome: 'succeeded', confirmed: [] });
  });

  test('keeps the timeout of a wait that has its fallback inside the clean-up', async () => {
    expect(await retry(fallBackInCleanUp)).toEqual(KEPT);
  });
});

test('a retry keeps a timeout whose clean-up the handler has left for another wait', async () => {
  const flow: Flow = async (calls) => {
    try {
      await unlock(calls);
    } catch {
      if (!(await calls.confirm('second'))) throw new Error('not confirmed');
    }
  };
  expect(await retry(flow)).toEqual({ outcome: 'succeeded', confirmed: ['second'] });
});

test('a retry keeps a timeout before a clean-up if no step was undone', async () => {
  expect(await retry(unlock, { hasUndo: false })).toEqual(KEPT);
});

test('a retry repeats a wait of unknown place only if the clean-up was unconditional', async () => {
  expect(await retry(unlock, { ask: waitRemotely })).toEqual(REPEATED);
  expect(await retry(fallBackInCleanUp, { ask: waitRemotely })).toEqual(KEPT);
});
