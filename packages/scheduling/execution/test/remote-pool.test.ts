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
  'whichever turn asks, a task that may run only once is told when its start is %s: to %i',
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
    // The second comes while the first one has not been answered.
    const turns = [1, 2].map(() => pool.take({ running: NOTHING, taken: NOTHING, free: 1 }));
    start.resolve(answer);
    expect((await Promise.all(turns)).map((tasks) => tasks.length)).toEqual([told, told]);
  },
);
