import { sleep } from '@reeve/base/timers';
import { newTaskId } from '@reeve/sdk';
import { actionsOn } from '../action.ts';
import type { Client } from './client.ts';

/** The rate limits that every run configures. Only that of the queue is fast enough to need no record. */
export const RATES = {
  queue: { name: 'rated', limit: 20, periodMs: 1_000, burst: 2 },
  families: {
    slow: { limit: 1, periodMs: 2_500, burst: 1 },
    tokens: { limit: 10, periodMs: 1_000, burst: 15 },
  },
} as const;

/** The config keys of `RATES`. */
export const RATE_SETTINGS = {
  [`rates/queues/${RATES.queue.name}`]: {
    limit: RATES.queue.limit,
    periodMs: RATES.queue.periodMs,
    burst: RATES.queue.burst,
  },
  ...Object.fromEntries(Object.entries(RATES.families).map(([family, rate]) => [`rates/keys/${family}`, rate])),
};

const story = actionsOn<Client, Promise<unknown>>();
const randomKey = (family: string) => `${family}:${newTaskId().slice(-8)}`;
const COSTS = [7, 1, 20, 0, 4];

/** Tasks under the rate limit of a queue, of a slow key, of a key with costs, or of all three. Retries pay too. */
export const ratedStory = story(
  { limits: [1, 2, 4, 7], ms: [3, 100], failures: [0, 1] },
  (client, { limits, ms, failures }) => {
    const [byQueue, bySlowKey, byCost] = [1, 2, 4].map((bit) => (limits & bit) !== 0);
    const keys = [...(bySlowKey ? [randomKey('slow')] : []), ...(byCost ? [randomKey('tokens')] : [])];
    return client.submitAll(
      COSTS.slice(0, bySlowKey ? 3 : undefined).map((tokens, at) => ({
        payload: { ms, failures: at === 0 ? failures : 0 },
        retries: 1,
        backoffMs: 1,
        keys,
        ...(byQueue && { queue: RATES.queue.name }),
        ...(byCost && { cost: { tokens } }),
      })),
    );
  },
);

/** A task without retries that defers itself. With `holds`, it pauses its key, for which other tasks keep arriving. */
export const deferredStory = story({ holds: [0, 1], deferrals: [2, 8] }, async (client, { holds, deferrals }) => {
  if (holds === 0) return client.submit({ deferrals, deferMs: 1, saves: true });
  const keys = [randomKey('held')];
  await client.submit({ deferrals: 2, deferMs: 600, holds: 'held' }, { keys });
  for (let count = 0; count < 3; count += 1) await sleep(150).then(() => client.submit({}, { keys }));
  return undefined;
});
