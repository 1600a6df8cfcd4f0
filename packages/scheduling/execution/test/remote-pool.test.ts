import { describe, expect, test } from '@jest/globals';
import type { AttemptResult } from '@reeve/attempts/attempt/attempt-result';
import type { AttemptSpec } from '@reeve/attempts/attempt/attempt-spec';
import { deferred } from '@reeve/base';
import { type DeliveredTask, RemotePool, type TakenTask } from '../src/remote/remote-pool.ts';

const NOTHING: ReadonlyMap<string, number> = new Map();

const payment = {
  taskId: '01989d2e-6f00-7abc-8def-0123456789ab',
  fence: 7,
  work: { kind: 'handler', handler: 'pay', payload: null },
  timeoutMs: 0,
  repeat: 'once',
  start: 'announced',
} as AttemptSpec;

test.each([
  ['announced', 1],
  ['withheld', 0],
] as const)(
  'concurrent polls wait for the announcement of an at-most-once task: %s delivers %i',
  async (answer, told) => {
    const start = deferred<typeof answer>();
    const pool = new RemotePool({
      taken: [],
      graceMs: 1,
      onEnd: () => undefined,
      onChange: () => undefined,
      announceStart: () => start.promise,
    });
    pool.add(payment);
    // The second poll arrives before the first has been answered.
    const turns = [1, 2].map(() => pool.take({ running: NOTHING, taken: NOTHING, free: 1 }));
    start.resolve(answer);
    expect((await Promise.all(turns)).map((tasks) => tasks.length)).toEqual([told, told]);
  },
);

test.each([
  [true, 'held'],
  [undefined, 'ended'],
] as const)('an attempt with holdsLimits %s that ignores its stop is %s', async (holdsLimits, expected) => {
  const outcome = deferred<string>();
  const pool = new RemotePool({
    taken: [],
    graceMs: 1,
    onEnd: () => outcome.resolve('ended'),
    onNotStopped: () => outcome.resolve('held'),
    onChange: () => undefined,
    announceStart: async () => 'announced',
  });
  pool.add({ ...payment, timeoutMs: 1, holdsLimits });
  await pool.take({ running: NOTHING, taken: NOTHING, free: 1 });
  expect(await outcome.promise).toBe(expected);
  expect(pool.given(payment.taskId, payment.fence) !== undefined).toBe(expected === 'held');
});

describe('a console that takes over a worker', () => {
  const report = { ...payment, repeat: 'repeatable', start: undefined, timeoutMs: 1_000 } as AttemptSpec;
  const createPool = (taken: readonly TakenTask[]) => {
    const ends: AttemptResult[] = [];
    const onEnd = (_: AttemptSpec, end: AttemptResult) => void ends.push(end);
    const announceStart = async () => 'announced' as const;
    return { ends, pool: new RemotePool({ taken, graceMs: 1, onEnd, onChange: () => undefined, announceStart }) };
  };

  test.each([
    ['timed_out', { error: { code: 'timed_out' } }],
    ['cancelled', { error: { code: 'cancelled' } }],
    [undefined, { result: 'text' }],
  ] as const)('accepts a result only if the task was not stopped: %s', (stoppedFor, expected) => {
    const { taskId, fence } = report;
    const { pool, ends } = createPool([{ taskId, fence, at: 0, stoppedFor }]);
    pool.add(report);
    pool.end(pool.given(taskId, fence) as DeliveredTask, { kind: 'succeeded', result: 'text' });
    expect(ends).toMatchObject([expected]);
  });

  test('does not deliver a task that began with a durable handler', async () => {
    const { pool, ends } = createPool([]);
    pool.add({ ...report, hasJournal: true });
    expect(await pool.take({ running: NOTHING, taken: NOTHING, free: 1 })).toEqual([]);
    expect(ends).toMatchObject([{ error: { code: 'handler_not_durable' } }]);
  });
});

test('a durable task is delivered only while the console has room for its engine', async () => {
  const begun: string[] = [];
  let hasRoom = false;
  const pool = new RemotePool({
    taken: [],
    handlers: { names: ['pay'], runOptions: { pay: { durable: true } } },
    durable: { hasRoom: () => hasRoom, begin: ({ taskId }) => void begun.push(taskId) },
    graceMs: 1,
    onEnd: () => undefined,
    onChange: () => undefined,
    announceStart: async () => 'announced',
  });
  pool.add({ ...payment, repeat: 'repeatable', start: undefined, hasJournal: true });
  const take = () => pool.take({ running: NOTHING, taken: NOTHING, free: 1 });
  expect([await take(), begun]).toEqual([[], []]);
  hasRoom = true;
  expect([(await take()).length, begun]).toEqual([1, [payment.taskId]]);
});
