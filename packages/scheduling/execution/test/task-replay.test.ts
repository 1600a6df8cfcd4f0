import { setImmediate as nextTurn } from 'node:timers/promises';
import { expect, test } from '@jest/globals';
import { type DurableHandlerContext, durableHandler } from '@reeve/sdk/handlers';
import { type JournalEntry, SPEC_DEFAULTS, type TaskId, type TaskSpec } from '@reeve/tasks';
import type { HostedHandler } from '../src/handler/run-handler.ts';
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

function replay(run: (context: DurableHandlerContext) => Promise<unknown>, entries: JournalEntry[] = [], from = '') {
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
      runsSteps: true,
      onOutput() {},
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
    const { ran, result, difference } = await replay(run, entries, from);
    expect([ran, result, difference]).toEqual([[{ name: from }, { name: 'c' }], 'end', undefined]);
  },
);
