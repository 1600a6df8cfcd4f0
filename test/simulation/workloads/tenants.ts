import { sleep } from '@reeve/base/timers';
import { actionsOn } from '../action.ts';
import { SHARED } from '../checkers/limits/fairness.ts';
import type { Client } from './client.ts';

const TENANTS = Object.keys(SHARED.weights);

/** A backlog of one tenant, followed by those of the others and by a few urgent tasks. */
export const tenantsStory = actionsOn<Client, Promise<unknown>>()(
  { count: [24, 12], ms: [20, 60], gapMs: [40, 0], first: [0, 1, 2] },
  async (client, { count, ms, gapMs, first }) => {
    const submit = (at: number, length: number, priority: number) => {
      const options = { queue: SHARED.queue, fairnessKey: TENANTS[at % TENANTS.length] as string, priority };
      return client.submitAll(Array.from({ length }, () => ({ payload: { ms }, ...options })));
    };
    for (let at = first; at < first + TENANTS.length; at += 1) {
      await submit(at, count, 0);
      if (gapMs > 0) await sleep(gapMs);
    }
    await submit(first, count, 5);
  },
);
