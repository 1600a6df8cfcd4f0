import { codeOf } from '@reeve/base';
import { sleep } from '@reeve/base/timers';
import { type DurableTaskHandle, newTaskId, type SubmitHandlerOptions } from '@reeve/sdk';
import { actionsOn } from '../action.ts';
import type { DurablePayload } from '../history.ts';
import type { Client } from './client.ts';

const story = actionsOn<Client, Promise<unknown>>();

const FLAG = [0, 1];
/** A task suspends after it has been idle for 2 s, so these fall before, during and after that write. */
const AROUND_SUSPENSION_MS = [0, 300, 2_010, 2_020, 2_030, 2_050, 2_600];

function submit(
  client: Client,
  payload: DurablePayload,
  options: SubmitHandlerOptions = {},
): Promise<DurableTaskHandle> {
  const id = newTaskId();
  return client.reeve.submit('durable', payload, { id, tags: { root: id }, ...options });
}

/** Sends each signal twice. The payloads count from 0. */
async function sendSignals(task: DurableTaskHandle, count: number, waitMs: number): Promise<void> {
  for (let index = 0; index < count; index += 1) {
    await sleep(waitMs);
    for (let copy = 0; copy < 2; copy += 1) {
      await task.sendSignal('go', index, { id: `signal-${index}` }).catch((error: unknown) => {
        if (codeOf(error) !== 'task_finished' && codeOf(error) !== 'task_unknown') throw error;
      });
    }
  }
}

/** Stories of durable handlers. A wait without a timeout ends only if its wake-up is not lost. */
export const DURABLE_STORIES = {
  /** A task with a serial key is parked on its worker instead of being suspended. */
  'durable-signals': story(
    { signals: [1, 2], waitMs: AROUND_SUSPENSION_MS, sleepMs: [0, 100, 2_500], serial: FLAG },
    async (client, { signals, waitMs, sleepMs, serial }) => {
      const task = await submit(client, { signals, sleepMs }, serial === 1 ? { keys: [`serial:${newTaskId()}`] } : {});
      await sendSignals(task, signals, waitMs);
      await client.finished(task);
    },
  ),

  /** Makes every kind of durable write: it is suspended for a signal, and its child for a timer. */
  'durable-all': story({}, async (client) => {
    const task = await submit(client, { width: 1, child: { sleepMs: 3_000 }, signals: 1 });
    await sendSignals(task, 1, 2_500);
    await client.finished(task);
  }),

  /** A signal arrives at about the time at which its wait times out. Then the handler is replayed. */
  'durable-race': story({ timeoutMs: [300, 2_500], lateMs: [0, 10, 20, 40] }, async (client, { timeoutMs, lateMs }) => {
    const task = await submit(client, { signals: 1, timeoutMs, width: 1, child: { sleepMs: 2_200 } });
    await sendSignals(task, 1, timeoutMs + lateMs);
  }),

  'durable-children': story(
    { width: [1, 3], sleepMs: [0, 1_960, 1_980, 2_000, 2_500], bare: FLAG },
    async (client, { width, sleepMs, bare }) =>
      client.finished(await submit(client, { width, child: { sleepMs }, bare: bare === 1 })),
  ),

  /** Cancels a tree of three levels, which may still be growing. Its leaves would wait for ever. */
  'durable-cancel': story(
    { waitMs: [10, 30, 60, ...AROUND_SUSPENSION_MS], force: [0, 0, 1] },
    async (client, { waitMs, force }) => {
      const task = await submit(client, { width: 2, child: { width: 2, child: { signals: 1 } } });
      await sleep(waitMs);
      await client.call('cancel', task, { force: force === 1 });
      await client.finished(task);
    },
  ),

  /** Cancels a parent while it submits its children, so that some arrive after the primary has cancelled the others. */
  'durable-cancel-growing': story({ waitMs: [2, 5, 9] }, async (client, { waitMs }) => {
    const task = await submit(client, { width: 8, child: { signals: 1 } });
    for (let pauseMs = 2; (await task.steps()).entries.length === 0; pauseMs *= 1.2) await sleep(pauseMs);
    await sleep(waitMs);
    await client.call('cancel', task);
    await client.finished(task);
  }),

  /** Fails at a step of its own or of its child, is retried, and is deleted. */
  'durable-retry': story({ inChild: FLAG, fresh: [0, 0, 1] }, async (client, { inChild, fresh }) => {
    const task = await submit(client, inChild === 1 ? { width: 1, child: { fragile: true } } : { fragile: true });
    await client.finished(task);
    client.release(task);
    await client.call('retry', task, { fresh: fresh === 1 });
    await client.finished(task);
    await client.change('delete', task);
  }),
} as const;
