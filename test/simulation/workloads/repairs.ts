import { newTaskId } from '@reeve/sdk';
import { actionsOn } from '../action.ts';
import type { Client } from './client.ts';
import { REPAIR_STEPS } from './deployment-records.ts';

const story = actionsOn<Client, Promise<unknown>>();

/** A task that succeeds, and is then retried from two of its steps in turn. With `cancels`, a plain retry follows a cancellation. */
export const repairStory = story(
  { first: [0, 1, 2], second: [0, 1, 2], cancels: [0, 0, 1] },
  async (client, { first, second, cancels }) => {
    const task = await client.reeve.submit('repair', null, { id: newTaskId() });
    for (const index of [first, second]) {
      if ((await client.finished(task)).status?.outcome !== 'succeeded') return;
      if ((await client.call('retry', task, { from: REPAIR_STEPS[index] })).error !== undefined) return;
      if (cancels === 0) continue;
      await client.call('cancel', task);
      if ((await client.finished(task)).status?.outcome === 'cancelled') await client.call('retry', task);
    }
    await client.finished(task);
  },
);
