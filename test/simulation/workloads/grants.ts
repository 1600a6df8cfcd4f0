import { sleep } from '@reeve/base/timers';
import type { SubmitHandlerOptions } from '@reeve/sdk';
import { actionsOn } from '../action.ts';
import { LIMITS, TUNED } from '../settings.ts';
import type { Client } from './client.ts';

const story = actionsOn<Client, Promise<unknown>>();

/** Options that keep a task from using a slot grant, although its handler may have one. */
const GATED: readonly SubmitHandlerOptions[] = [
  { keys: [`${LIMITS.keyFamily}:shared`] },
  { repeat: 'once', retries: 0 },
  { delayMs: 200 },
  { queue: LIMITS.queue },
];

/** Tasks one at a time, with generated ids, which earn a slot grant and then use it. Some are slow, fail or have other options. */
export const loneStory = story(
  { forMs: [3_500], gapMs: [15, 40], ms: [0, 0, 10, 60], oddEvery: [7, 1_000], tuned: [0, 0, 1] },
  async (client, { forMs, gapMs, ms, oddEvery, tuned }) => {
    const endMs = client.recorder.now().atMs + forMs;
    for (let n = 1; client.recorder.now().atMs < endMs; n += 1) {
      const odd = n % oddEvery === 0 ? GATED[(n / oddEvery) % GATED.length] : undefined;
      const options = { queue: tuned === 1 ? TUNED : 'default', retries: 1, backoffMs: 1, ...odd };
      const task = await client.submitNamed('work', { ms, failures: n % 11 === 0 ? 1 : 0 }, options);
      if (n % 13 === 0) await client.call('cancel', task);
      await sleep(gapMs);
    }
  },
);

/** A parent that awaits one child after another. It is cancelled with its children after `cancelMs`, unless that is 0. */
export const chainStory = story(
  { children: [12, 40], ms: [0, 3], cancelMs: [0, 40, 90] },
  async (client, { children, ms, cancelMs }) => {
    const task = await client.submit({ children, ms, isChain: true });
    if (cancelMs > 0) await sleep(cancelMs).then(() => client.call('cancel', task, { cascade: true }));
    await client.finished(task);
  },
);
