import { setImmediate as nextTurn } from 'node:timers/promises';
import { afterEach, expect, jest, test } from '@jest/globals';
import { type DurableHandlerContext, durableHandler } from '@reeve/sdk-core/handlers';
import { type JournalEntry, SPEC_DEFAULTS, type TaskId, type TaskSpec } from '@reeve/tasks';
import type { HostedHandler } from '../src/hosts/run-handler.ts';
import { cutJournal } from '../src/release-check/cut-journal.ts';
import { toRecordedCalls } from '../src/release-check/recorded-calls.ts';
import { replayTask } from '../src/release-check/task-replay.ts';

const done = (name: string, more: Partial<JournalEntry>): JournalEntry => ({
  name,
  kind: 'step',
  state: 'succeeded',
  startedAt: 0,
  ...more,
});

function replay(
  run: (context: DurableHandlerContext) => Promise<unknown>,
  { entries = [] as JournalEntry[], from = '', runsSteps = true, awaitIdle = () => new Promise(() => {}) } = {},
) {
  const record = { submittedAt: 0, firstRun: 0, run: 0 };
  const calls = toRecordedCalls(entries, entries);
  const stored = { record, entries, calls, links: [], childRun: 0, isCancelled: false, lastAttemptEndedAt: 0 };
  const spec = { ...SPEC_DEFAULTS, submittedAt: 0, work: { kind: 'handler', handler: 'h', payload: null } } as TaskSpec;
  const declared = durableHandler({ run: (_, context) => run(context) });
  const handler = { ...declared, run: declared.run } as unknown as HostedHandler;
  const taskId = '01a1f9d8-ea13-7650-9fc1-40191144f53a' as TaskId;
  return replayTask(
    { taskId, spec, attempts: { attempts: 0, workersLost: 0 }, journal: cutJournal(stored, from) },
    {
      handlers: new Map([['h', handler]]),
      readChild: async () => ({ kind: 'missing' }),
      runsSteps,
      onOutput() {},
      awaitIdle,
    },
  );
}

test('replayTask() stops before an emit, and lets the steps beside it finish', async () => {
  const slow = async () => {
    for (let turn = 0; turn < 50; turn += 1) await nextTurn();
  };
  const report = await replay(({ step, emit }) => Promise.all([step('slow', slow), emit('paid', 1)]));
  expect(report).toMatchObject({ end: 'stopped', before: 'request "emit"' });
  expect(report.ran).toEqual([{ name: 'slow' }]);
});

test('replayTask() reports an emit as a request, not as a step that it could run', async () => {
  const emitted = await replay(({ emit }) => emit('paid', 1), { runsSteps: false });
  const named = await replay(({ step }) => step('emit paid', () => {}), { runsSteps: false });
  expect([emitted.before, named.before]).toEqual(['request "emit"', 'step "emit paid"']);
});

afterEach(() => void jest.useRealTimers());

async function inVirtualTime<T>(start: () => Promise<T>, secondsMax = 600): Promise<T> {
  jest.useFakeTimers({ doNotFake: ['nextTick', 'setImmediate', 'queueMicrotask'] });
  let isOver = false;
  const work = start().finally(() => {
    isOver = true;
  });
  for (let seconds = 0; !isOver && seconds < secondsMax; seconds += 1) {
    await nextTurn();
    await jest.advanceTimersByTimeAsync(1_000);
  }
  expect(isOver).toBe(true);
  return work;
}

test.each(['sleep', 'signal'])(
  'replayTask() gives up on a step that awaits an open %s once the process is idle',
  async (kind) => {
    const run = ({ step, sleep, waitForSignal }: DurableHandlerContext) => {
      const waiting = (async () => void (await (kind === 'sleep' ? sleep('nap', '1d') : waitForSignal('go'))))();
      return step('stuck', () => waiting);
    };
    const report = await inVirtualTime(() => replay(run, { awaitIdle: () => nextTurn() }));
    expect(report).toMatchObject({ end: 'waiting', ran: [{ name: 'stuck', error: { code: 'aborted' } }] });
  },
);

test.each([
  ['directly', 60, (wait: Promise<unknown>) => wait],
  ['through another promise', 600, (wait: Promise<unknown>) => Promise.all([wait])],
])('replayTask() gives up on a step that awaits an open wait %s, in a busy process', async (_, seconds, wrap) => {
  const run = ({ step, waitForSignal }: DurableHandlerContext) => {
    const waiting = wrap(waitForSignal('go'));
    return step('stuck', async () => void (await waiting));
  };
  const report = await inVirtualTime(() => replay(run), seconds);
  expect(report).toMatchObject({ end: 'waiting', ran: [{ name: 'stuck', error: { code: 'aborted' } }] });
});

test('replayTask() lets a step take any time, and another one await it', async () => {
  const run = ({ step }: DurableHandlerContext) => {
    const slow = step('slow', () => new Promise<string>((resolve) => setTimeout(() => resolve('done'), 400_000)));
    return step('next', async () => await slow);
  };
  const report = await inVirtualTime(() => replay(run));
  expect([report.result, report.ran]).toEqual(['done', [{ name: 'slow' }, { name: 'next' }]]);
});

test('replayTask() lets a slow step finish beside an open wait', async () => {
  const slow = () => new Promise((resolve) => setTimeout(() => resolve('done'), 120_000));
  const run = ({ step, race, waitForSignal }: DurableHandlerContext) =>
    race([waitForSignal('stop'), step('slow', slow)]);
  expect(await inVirtualTime(() => replay(run))).toMatchObject({ end: 'succeeded', result: 'done' });
});

const NUMBERED = [
  done('b', { after: 0, order: 1 }),
  done('a', { after: 0, order: 2 }),
  done('c', { after: 2, order: 3 }),
];
const UNNUMBERED = [
  done('b', { finishedAt: 1 }),
  done('a', { finishedAt: 5 }),
  done('c', { startedAt: 5, finishedAt: 6 }),
];

test.each([
  ['a', NUMBERED],
  ['b', NUMBERED],
  ['a', UNNUMBERED],
  ['b', UNNUMBERED],
])(
  'replayTask() from %s repeats the calls that follow it, and no step that ran beside it (%#)',
  async (from, entries) => {
    const run = async ({ step }: DurableHandlerContext) => {
      await Promise.all([step('a', () => {}), step('b', () => {})]);
      return step('c', () => 'end');
    };
    const { ran, result, difference } = await replay(run, { entries, from });
    expect([ran, result, difference]).toEqual([[{ name: from }, { name: 'c' }], 'end', undefined]);
  },
);
