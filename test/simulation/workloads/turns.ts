import { ignoreCodes } from '@reeve/base';
import { sleep } from '@reeve/base/timers';
import { newTaskId, type TaskHandle } from '@reeve/sdk';
import { actionsOn } from '../action.ts';
import type { Client } from './client.ts';

const TRIES = 3;

/** The tabs of one chat each submit a turn that builds on the latest one, while an operator retries the failed turns. */
export const turnsStory = actionsOn<Client, Promise<unknown>>()(
  { tabs: [2, 3], ms: [0, 10], thinkMs: [0, 10, 60], retryMs: [0, 5, 40], failures: [0, 1, 1] },
  async (client, { tabs, ms, thinkMs, retryMs, failures }) => {
    const key = newTaskId();
    const retries: Promise<unknown>[] = [];
    const retryLater = async (task: TaskHandle) => {
      if ((await client.finished(task)).status?.outcome !== 'failed') return;
      await sleep(retryMs);
      await client.call('retry', task);
    };
    const ask = async (waitMs: number) => {
      const latest = await client.reeve.find({ handler: 'work', unique: key });
      const status = latest && (await client.finished(latest)).status;
      const expectLatest = latest ? `${latest.taskId}@${status?.finishedAt}` : 'none';
      await sleep(waitMs);
      // biome-ignore lint/suspicious/noThenProperty: the name of the option
      const unique = { key, then: 'refuse', latestOnly: true, expectLatest } as const;
      const task = await client.submit({ ms, failures }, { unique }).catch(ignoreCodes('task_duplicate'));
      if (task !== undefined) retries.push(retryLater(task));
    };
    const openTab = async (_: unknown, tab: number) => {
      for (let tries = 0; tries < TRIES; tries += 1) await ask(tab * thinkMs);
    };
    await Promise.all(Array.from({ length: tabs }, openTab));
    await Promise.all(retries);
  },
);
