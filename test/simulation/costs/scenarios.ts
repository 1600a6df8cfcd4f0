import { sleep } from '@reeve/base/timers';
import { durableHandler, type Reeve, type RunContext } from '@reeve/library';

/** About 200 bytes of JSON, as in the benchmark. */
const PAYLOAD = { p: 'x'.repeat(180) };
const LARGE_PAYLOAD = { p: 'x'.repeat(10_000) };
/** Longer than the timers that batch work, so that a lone task shares nothing with the previous one. */
const LONE_PAUSE_MS = 1_000;
const DAY_MS = 86_400_000;

export interface Scenario {
  /** The number of tasks, children or steps that the figures are divided by. */
  readonly count: number;
  /** Whether they belong to a parent task, whose own cost is subtracted. */
  readonly hasParent?: boolean;
  /** The number of handler calls or steps that each of them must cause. */
  readonly calls: 0 | 1;
  run(reeve: Reeve, count: number): Promise<unknown>;
}

export const SCENARIOS: Readonly<Record<string, Scenario>> = {
  'lone task': {
    count: 4,
    calls: 1,
    run: repeat((reeve) => reeve.submit('noop', PAYLOAD).then(() => sleep(LONE_PAUSE_MS))),
  },
  'one by one': { count: 20, calls: 1, run: repeat((reeve) => reeve.submit('noop', PAYLOAD)) },
  'one by one, with results': {
    count: 20,
    calls: 1,
    run: repeat(async (reeve) => (await reeve.submit('noop', PAYLOAD)).result()),
  },
  'child of a chain': { count: 50, calls: 1, hasParent: true, run: (reeve, count) => reeve.submit('chain', count) },
  'durable step': { count: 10, calls: 1, hasParent: true, run: (reeve, count) => reeve.submit('steps', count) },
  batch: { count: 1_000, calls: 1, run: submitBatch({ payload: PAYLOAD }) },
  'batch of 10 KB': { count: 200, calls: 1, run: submitBatch({ payload: LARGE_PAYLOAD }) },
  'delayed batch': { count: 1_000, calls: 0, run: submitBatch({ payload: PAYLOAD, delayMs: DAY_MS }) },
};

function repeat(submit: (reeve: Reeve) => Promise<unknown>): Scenario['run'] {
  return async (reeve, count) => {
    for (let task = 0; task < count; task += 1) await submit(reeve);
  };
}

function submitBatch(task: { readonly payload: object; readonly delayMs?: number }): Scenario['run'] {
  return (reeve, count) => reeve.submitAll(Array.from({ length: count }, () => ({ handler: 'noop', ...task })));
}

/** The worker's handlers. `onCall` is called by each task without children or steps, and by each step. */
export function createHandlers(onCall: () => void) {
  return {
    noop: () => onCall(),
    chain: async (count: number, { submit }: RunContext) => {
      for (let child = 0; child < count; child += 1) await (await submit('noop', PAYLOAD)).result();
    },
    steps: durableHandler({
      run: async (count: number, { step }) => {
        for (let n = 0; n < count; n += 1) await step(`step-${n}`, () => onCall());
      },
    }),
  };
}
