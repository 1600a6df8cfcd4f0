import { sleep } from '@reeve/base/timers';
import { newTaskId } from '@reeve/sdk';
import { actionsOn } from '../action.ts';
import type { Client } from './client.ts';

const UNIQUE_TASKS = 40;
const PLAIN_TASKS = 10;

/**
 * Enough unique tasks for a batch, whose last ones are replaced while the primary assigns them. Beside them, concurrent
 * submits share a transaction.
 */
export const uniqueBurstStory = actionsOn<Client, Promise<unknown>>()(
  { waitMs: [0, 1, 3, 8] },
  async (client, { waitMs }) => {
    const keys = Array.from({ length: UNIQUE_TASKS }, () => newTaskId());
    const plain = Array.from({ length: PLAIN_TASKS }, () => client.submit({ ms: 0 }));
    await Promise.all([client.submitAll(keys.map((unique) => ({ payload: { ms: 0 }, unique }))), ...plain]);
    for (const key of keys.slice(-5)) {
      await sleep(waitMs);
      // biome-ignore lint/suspicious/noThenProperty: the name of the option
      await client.submit({ ms: 0 }, { unique: { key, then: 'replace' } });
    }
  },
);
