import { sleep } from '@reeve/base/timers';
import { actionsOn } from '../action.ts';
import type { Client } from './client.ts';

/** A sharded task, or with 0 shards a broadcast. It is cancelled after `cancelMs`, unless that is 0, and then retried. */
export const fanOutStory = actionsOn<Client, Promise<unknown>>()(
  { shards: [5, 5, 0], ms: [20, 200], failures: [0, 1], cancelMs: [0, 0, 150] },
  async (client, { shards, ms, failures, cancelMs }) => {
    const kind = shards > 0 ? { shards, parallel: 3 } : { eachHost: true, startWithin: '3s' };
    const task = await client.submit({ ms, failures }, { ...kind, retries: 1, backoffMs: 1 });
    if (cancelMs === 0) return;
    await sleep(cancelMs);
    await client.call('cancel', task);
    await client.finished(task);
    await client.call('retry', task);
  },
);
