import { sleep } from '@reeve/base/timers';
import { newTaskId } from '@reeve/sdk';
import { actionsOn } from '../action.ts';
import type { Client } from './client.ts';

const REVISIONS = 4;

/** Revisions of one debounce key that arrive while earlier ones wait, run or back off. With `gapMs` 0 they are concurrent. */
export const debounceStory = actionsOn<Client, Promise<unknown>>()(
  { gapMs: [60, 0, 15, 150], ms: [20, 3, 100], failures: [1, 0], backoffMs: [400, 1], waitMs: [10, 0, 100] },
  async (client, { gapMs, ms, failures, backoffMs, waitMs }) => {
    const debounce = { key: newTaskId(), wait: waitMs, maxWait: 2 * waitMs };
    const submits = [];
    for (let revision = 1; revision <= REVISIONS; revision += 1) {
      const payload = { ms, revision, failures: revision % 2 === 1 ? failures : 0 };
      submits.push(client.submit(payload, { debounce, retries: 1, backoffMs }));
      if (gapMs > 0) await Promise.all([submits.at(-1), sleep(gapMs)]);
    }
    await Promise.all(submits);
  },
);
