import { sleep } from '@reeve/base/timers';
import { newTaskId } from '@reeve/sdk';
import { actionsOn } from '../action.ts';
import type { Client } from './client.ts';

const story = actionsOn<Client, Promise<unknown>>();

/** Longer than any run, so a master that misses the change never starts the task. */
const NEVER_MS = 3_600_000;

/** A task in the delay index is started (0), moved and started (1), cancelled (2), or cancelled, deleted and submitted again (3). */
export const farChangeStory = story(
  { change: [0, 0, 1, 2, 3], waitMs: [1, 40, 300, 1_200, 2_500], unique: [0, 0, 1] },
  async (client, { change, waitMs, unique }) => {
    const id = newTaskId();
    const options = { id, delayMs: NEVER_MS, queue: change === 1 ? 'unserved' : 'default' };
    const task = await client.submit({}, unique === 1 && change !== 3 ? { ...options, unique: id } : options);
    await sleep(waitMs);
    if (change === 1) await client.change('move', task, 'other').then(() => sleep(waitMs));
    await client.call(change < 2 ? 'start' : 'cancel', task);
    if (change !== 3) return;
    await client.finished(task);
    await client.change('delete', task);
    await client.submit({}, { id });
  },
);

/** Tasks of one serial key leave the delay index because they become due. */
export const farDueStory = story({ count: [1, 4], delayMs: [1_500, 3_000] }, (client, { count, delayMs }) => {
  const keys = [`serial:${newTaskId().slice(-8)}`];
  return client.submitAll(Array.from({ length: count }, (_, order) => ({ payload: { order }, keys, delayMs })));
});
