import { newTaskId } from '@reeve/sdk';
import { actionsOn } from '../action.ts';
import type { Client } from './client.ts';
import { STAGES } from './deployment-records.ts';

const story = actionsOn<Client, Promise<unknown>>();

const STAGE_NUMBERS = [...STAGES.keys()];

/** A durable task that waits before and after the point at which the new code calls `changed()`. */
export const checkoutStory = story(
  { before: STAGE_NUMBERS, after: STAGE_NUMBERS.slice(1), ms: [100, 900, 2_600] },
  async (client, { before, after, ms }) => {
    const payload = { before: STAGES[before], after: STAGES[after], ms };
    await client.finished(await client.reeve.submit('checkout', payload, { id: newTaskId() }));
  },
);

/** Changes the code of the workers that start from now on. */
export const deployStory = story({}, async (client) => client.deploy());
