import { expect, test } from '@jest/globals';
import { deferred } from '@reeve/base';
import type { AttemptSpec } from '../src/attempt/attempt-spec.ts';
import { RemotePool } from '../src/remote/remote-pool.ts';

const NOTHING: ReadonlyMap<string, number> = new Map();

const payment = {
  taskId: '01989d2e-6f00-7abc-8def-0123456789ab',
  fence: 7,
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
