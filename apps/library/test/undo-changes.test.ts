import { once } from 'node:events';
import { describe, expect, test } from '@jest/globals';
import {
  type DurableHandlerContext,
  durableHandler,
  type JournalEntry,
  RetryAfter,
  type StepContext,
} from '@reeve/sdk';
import { isStepEntry, listKeptOutcomes, toResumedJournal } from '@reeve/tasks/journal';
import { atTestEnd, eventually } from '@reeve/testkit';
import { listAllEntries } from '../src/testing/run-durable.ts';
import { type DurableRun, type RunDurableOptions, runHandler, startReeve } from '../src/testing.ts';
import { toRetried } from './manual-retry.ts';

type Flow = (context: DurableHandlerContext) => Promise<unknown>;

function run(flow: Flow, options?: RunDurableOptions): Promise<DurableRun> {
  return runHandler(durableHandler({ run: (_: null, context) => flow(context) }), null, { graceMs: 10, ...options });
}

/** Runs `before` until it waits, and cancels the task once `after` is deployed. */
async function cancelAfterDeployment(before: Flow, after: Flow): Promise<DurableRun> {
  return run(after, { steps: (await run(before)).steps, signal: AbortSignal.abort() });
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

describe('a cancellation after a deployment', () => {
  test('undoes the steps behind new ones, and runs none of those', async () => {
    const { effects, act, undo } = createLog();
    const flow =
      (isNew: boolean): Flow =>
      async ({ step, waitForSignal }) => {
        if (isNew) await step('audit', act('audit'), undo('retract'));
        await step('reserve', act('reserve'), undo('release'));
        if (isNew) await step('check', act('check'));
        await step('charge', act('charge'), undo('refund'));
        await waitForSignal('go');
      };
    const { outcome, error } = await cancelAfterDeployment(flow(false), flow(true));
    expect([outcome, effects]).toEqual(['cancelled', ['reserve', 'charge', 'refund(CHARGE)', 'release(RESERVE)']]);
    expect(error?.message).not.toContain('did not complete');
  });

  test.each<[string, Flow]>([
    ['sleep', ({ sleep }) => sleep('pause', '1h')],
    ['signal wait', async ({ waitForSignal }) => (await waitForSignal('approve'))?.payload],
  ])('undoes the steps behind a new %s', async (_, added) => {
    const { effects, act, undo } = createLog();
    const before: Flow = async ({ step, waitForSignal }) => {
      await step('reserve', act('reserve'), undo('release'));
      await waitForSignal('go');
    };
    await cancelAfterDeployment(before, (context) => added(context).then(() => before(context)));
    expect(effects).toEqual(['reserve', 'release(RESERVE)']);
  });

  test('undoes a step behind a new one and a child, whose outcomes have no record', async () => {
    const refunded: string[] = [];
    let isDeployed = false;
    const order = durableHandler({
      async run(added: string, { step, submit }) {
        const audit = isDeployed && step('audit', () => 0);
        if (added === 'awaited') await audit;
        await (await submit('pack', null, { childKey: 'pack' })).result();
        // The first try is cut off, so the step has no outcome either, and the deferral ends the attempt.
        const charge = ({ attempt, signal }: StepContext) =>
          attempt === 1 ? once(signal, 'abort') : Promise.reject(new RetryAfter('1h'));
        await step('charge', charge, { timeout: 1, retries: 1, backoff: 1, undo: () => refunded.push(added) });
      },
    });
    const { reeve, stop } = await startReeve({ handlers: { order, pack: () => 1 } });
    atTestEnd(stop);
    const tasks = await Promise.all(['awaited', 'parallel'].map((added) => reeve.submit('order', added)));
    for (const task of tasks)
      await eventually(async () => (await task.describe()).retry?.deferrals, {
        what: 'the deferral',
        deadlineMs: 30_000,
      });
    isDeployed = true;
    await Promise.all(tasks.map((task) => task.cancel().then(() => task.finished())));
    expect(refunded.sort()).toEqual(['awaited', 'parallel']);
  }, 60_000);

  test('names a step to undo that an endless loop of new steps has replaced', async () => {
    const { effects, act, undo } = createLog();
    const { error } = await cancelAfterDeployment(
      ({ step, waitForSignal }) => step('reserve', act('reserve'), undo('release')).then(() => waitForSignal('go')),
      async ({ step }) => {
        for (let turn = 0; ; turn += 1) await step(`poll ${turn}`, act('poll'));
      },
    );
    expect(effects).toEqual(['reserve']);
    expect(error?.message).toContain('the undo of step "reserve" did not complete');
  });

  test.each<[string, { cancellable: boolean } | undefined, string[], RegExp]>([
    ['names the try block that a new step hides', { cancellable: true }, [], /"reserve" \(and 1 more\), so any catch/],
    ['cleans up behind a new step that is not cancellable', { cancellable: false }, ['audit', 'release'], /cancelled$/],
    ['cleans up if the code is unchanged', undefined, ['release'], /cancelled$/],
  ])('%s', async (_, added, expected, message) => {
    const { effects, act } = createLog();
    const flow =
      (options: typeof added): Flow =>
      async ({ step, waitForSignal }) => {
        if (options !== undefined) await step('audit', act('audit'), options);
        try {
          await step('reserve', act('reserve'));
          await waitForSignal('go');
        } finally {
          await step('release', act('release'));
        }
      };
    const { error } = await cancelAfterDeployment(flow(undefined), flow(added));
    expect(effects).toEqual(['reserve', ...expected]);
    expect(error?.message).toMatch(message);
  });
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

describe('a step whose last try throws', () => {
  const lost: JournalEntry = { name: 'charge', kind: 'step', state: 'pending', undoable: true, startedAt: 0 };

  test.each<[string, JournalEntry[], Error, string[]]>([
    ['is undone if an earlier one lost its worker', [lost], new Error('busy'), ['refund(undefined)']],
    ['is not undone if an earlier one threw', [], new Error('busy'), []],
    ['is not undone if an earlier one was deferred', [], new RetryAfter('1h'), []],
  ])('%s', async (_, steps, first, expected) => {
    const { effects, undo } = createLog();
    const errors = [first];
    const charge = () => Promise.reject(errors.pop() ?? new Error('declined'));
    const options = { ...undo('refund'), retries: 1, backoff: '1h' } as const;
    const { error } = await run(({ step }) => step('charge', charge, options), { steps });
    expect([error?.code, effects]).toEqual(['step_failed', expected]);
  });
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
    const steps = toResumedJournal(listAllEntries((await run(flow)).steps)).map((entry) =>
      entry.wakeAt === undefined ? entry : { ...entry, wakeAt: yesterday(entry.wakeAt) },
    );
    isBroken = false;
    expect((await run(flow, { steps })).result).toBe('seat');
  });

  test('warns of the later steps that keep their results', async () => {
    const { act, undo } = createLog();
    const flow: Flow = async ({ step }) => {
      await step('quote', act('quote'));
      await step('reserve', act('reserve'), undo('release'));
      await step('print', act('print'));
      await step('charge', act('charge'), undo('refund'));
      throw new Error('no');
    };
    const ended = listAllEntries((await run(flow)).steps);
    expect(listKeptOutcomes(ended)).toEqual([{ kind: 'step', name: 'print', after: 'reserve' }]);
    const { log } = await run(flow, { steps: toResumedJournal(ended) });
    expect(JSON.stringify(log)).toMatch(/reserve.* runs again.*keeps.*step .*print.*--fresh/);
  });

  test('names a kept signal, also when the step is undone for the second time', async () => {
    const { act, undo } = createLog();
    const flow: Flow = async ({ step, waitForSignal }) => {
      await waitForSignal('start');
      await step('offer', act('offer'), undo('retract'));
      await waitForSignal('review');
      throw new Error('no');
    };
    const first = listAllEntries((await run(flow, { signals: [{ name: 'start' }, { name: 'review' }] })).steps);
    const second = listAllEntries((await run(flow, { steps: toResumedJournal(first) })).steps);
    for (const entries of [first, second])
      expect(listKeptOutcomes(entries)).toEqual([{ kind: 'signal', name: 'review', after: 'offer' }]);
  });

  const fail = () => Promise.reject(new Error('no'));
  test.each<[string, Flow, boolean, string]>([
    ['waits again if the handler threw', fail, true, 'approved'],
    ['waits again if the next step failed', ({ step }) => step('book', fail), true, 'approved'],
    [
      'waits again if the next step was undone',
      ({ step }) => step('x', () => {}, { undo() {} }).then(fail),
      true,
      'approved',
    ],
    [
      'keeps it if the handler still throws after a step that may be a fallback',
      ({ step }) => step('tell', () => {}).then(fail),
      true,
      'failed',
    ],
    [
      'keeps it after a step that stands',
      ({ step }) => step('x', () => {}).then(() => step('y', fail)),
      true,
      'failed',
    ],
    ['keeps it after a signal', (c) => c.waitForSignal('late').then(() => c.step('y', fail)), true, 'failed'],
    ['keeps it if nothing was undone', fail, false, 'failed'],
  ])('after a signal timeout, %s', async (_, onTimeout, hasUndo, expected) => {
    const flow: Flow = async (context) => {
      await context.step('hold', () => {}, hasUndo ? { undo() {} } : {});
      return (await context.waitForSignal('review', { timeout: '1h' })) ? 'approved' : onTimeout(context);
    };
    const steps = toResumedJournal(listAllEntries((await run(flow, { signals: [{ name: 'late' }] })).steps));
    const { result, outcome } = await run(flow, { steps, signals: [{ name: 'review' }] });
    expect(result ?? outcome).toBe(expected);
  });

  test.each([
    ['has timed out during the clean-up', '2h'],
    ['was still pending', '1m'],
  ])('begins a wait again that lost its race to a failed step, and %s', async (_, cleanUp) => {
    const flow =
      (ask: () => unknown): Flow =>
      async ({ step, sleep, waitForSignal }) => {
        const manual = waitForSignal('manual', { timeout: '1h' }).then(() => 'manual');
        try {
          return await Promise.race([step('ask', ask), manual]);
        } catch (error) {
          await sleep('cool-down', cleanUp);
          throw error;
        }
      };
    const steps = toResumedJournal(listAllEntries((await run(flow(fail))).steps));
    expect(steps.filter(({ kind }) => kind === 'signal')).toEqual([]);
    expect(
      (
        await run(
          flow(() => 'automatic'),
          { steps },
        )
      ).result,
    ).toBe('automatic');
  });

  test('gives each reopened wait its whole timeout, from when the handler reaches it', async () => {
    const flow: Flow = async ({ step, waitForSignal }) => {
      await step('hold', () => {}, { undo() {} });
      for (const name of ['first', 'second']) await waitForSignal(name, { timeout: '1h' });
      await step('tell', () => {});
      throw new Error('no');
    };
    const steps = toResumedJournal(listAllEntries((await run(flow)).steps));
    const [first, second] = listAllEntries((await run(flow, { steps })).steps).filter(({ kind }) => kind === 'signal');
    expect(first?.order).not.toBe(steps.find(({ name }) => name === 'first')?.order);
    expect(second?.wakeAt).toBeGreaterThanOrEqual(Number(first?.wakeAt) + 3_600_000);
  });

  test('keeps the timers that ended before the step, or began after it', () => {
    const ended = (name: string, order: number, startedAt: number, finishedAt: number): JournalEntry => {
      return { name, kind: 'sleep', state: 'succeeded', order, startedAt, finishedAt };
    };
    const resumed = toResumedJournal([
      ended('winner', 1, 0, 5),
      { ...ended('reserve', 2, 0, 10), kind: 'step', undoable: true },
      ended('loser', 3, 1, 20),
      ended('later', 4, 10, 30),
      { ...ended('reeve:undo reserve', 1, 40, 50), kind: 'step', undoes: 'reserve' },
    ]);
    expect(resumed.filter(isStepEntry).map(({ name }) => name)).toEqual(['winner', 'reserve', 'later']);
  });
});
