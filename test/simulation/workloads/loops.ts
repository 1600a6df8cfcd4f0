import { ignoreCodes } from '@reeve/base';
import { sleep } from '@reeve/base/timers';
import { newTaskId, type ShareableTaskHandle } from '@reeve/sdk';
import { durableHandler } from '@reeve/sdk-core/handlers';
import { actionsOn } from '../action.ts';
import type { Conversation, Loop } from '../checkers/loops.ts';
import type { Recorder } from '../recorder.ts';
import { SimulationError } from '../simulation-error.ts';
import type { Client } from './client.ts';

const story = actionsOn<Client, Promise<unknown>>();

/** A submit overtakes the signals that no primary has passed on within about this time. */
const OVERTAKE_MS = 4_500;

interface Turn {
  readonly run: number;
  readonly runs: number;
  readonly received: readonly unknown[];
  /** 1: each run awaits a child. 2: it leaves the child running. */
  readonly child: number;
  /** The run that fails until the task is retried. */
  readonly failRun: number;
}

interface Inbox {
  readonly takes: number;
  readonly ms: number;
  readonly fails: number;
}

/** The durable handlers of `loopStory` and `conversationStory`. */
export function createLoopHandlers({ loops, ledger }: Recorder) {
  const loop = durableHandler({
    run: async (turn: Turn, { taskId, step, stream, publish, submit, waitForSignal, restart }) => {
      const { run, runs, child, failRun } = turn;
      if (run === 0) publish('begun');
      await step('effect', async ({ idempotencyKey: key }) => {
        loops.get(taskId)?.keys.push({ run, key });
        await stream('runs').write(run);
        return run;
      });
      const handle =
        child > 0 ? await submit('work', { ms: child === 1 ? 3 : 100, part: run }, { childKey: 'work' }) : undefined;
      if (child === 1) await handle?.finished();
      const received = [...turn.received, (await waitForSignal('message')).payload];
      await step('check', () => {
        if (run === failRun && ledger.tasks.get(taskId)?.runs.length === 1)
          throw new SimulationError('handler_failed', 'broken');
      });
      return run + 1 === runs ? received : restart({ ...turn, run: run + 1, received });
    },
  });
  const inbox = durableHandler({
    run: async ({ takes, ms, fails }: Inbox, { step, waitForSignal }) => {
      for (let at = 0; at < takes; at += 1) await waitForSignal(`message-${at}`, { signals: ['message'], timeout: 20 });
      await step('answer', () => sleep(ms));
      if (fails === 1) throw new SimulationError('handler_failed', 'broken');
    },
  });
  return { loop, inbox };
}

/** A task restarts after each message, while its client sends the messages, reads its stream, and cancels or retries it. */
export const loopStory = story(
  {
    runs: [3, 6],
    gapMs: [0, 5, 40, 2_300],
    child: [0, 1, 2],
    serial: [0, 1],
    failRun: [9, 9, 0, 2],
    cancelMs: [0, 0, 0, 30, 60, 150],
    force: [0, 0, 1],
  },
  async (client, { runs, gapMs, child, serial, failRun, cancelMs, force }) => {
    const id = newTaskId();
    const loop: Loop = { runs, keys: [] };
    client.recorder.loops.set(id, loop);
    const keys = serial === 1 ? { keys: [`serial:${id}`] } : {};
    const task = await client.reeve.submit('loop', { run: 0, runs, received: [], child, failRun }, { id, ...keys });
    if (serial === 1) loop.follower = (await client.submit({ ms: 1 }, keys)).taskId;
    const send = async () => {
      for (let message = 0; message < runs; message += 1) {
        await sleep(message === 1 ? gapMs : Math.min(gapMs, 40));
        // The task is finished while it waits for its retry.
        const trySend = () =>
          task.sendSignal('message', message, { id: `${message}` }).catch(ignoreCodes('task_finished'));
        while ((await trySend()) === undefined) {
          if (isOver) return;
          await sleep(50);
        }
      }
    };
    let isOver = false;
    const sending = send();
    const reading = cancelMs === 0 && failRun >= runs ? read(task, loop) : undefined;
    if (cancelMs > 0) {
      await sleep(cancelMs);
      await client.call('cancel', task, { force: force === 1 });
    }
    // A retry after a cancellation shows that the journal and the payload still belong together.
    for (let retries = 0; retries < 2 && (await client.finished(task)).status?.outcome !== 'succeeded'; retries += 1)
      await client.call('retry', task);
    await client.finished(task);
    isOver = true;
    await Promise.all([sending, reading]);
  },
);

async function read(task: ShareableTaskHandle, loop: Loop): Promise<void> {
  let chunks: { readonly step?: string | undefined; readonly value: unknown }[] = [];
  for await (const event of task.events()) {
    if (event.type === 'chunk') chunks.push(event);
    if (event.type === 'reset') chunks = chunks.filter(({ step }) => event.step !== undefined && step !== event.step);
    if (event.type === 'published') loop.published = event.value;
    if (event.type === 'finished' && event.outcome === 'succeeded') loop.chunks = chunks.map(({ value }) => value);
  }
}

/** Messages go to the holder of a key with submits. Each holder takes a few and then finishes, so that many arrive too late. */
export const conversationStory = story(
  {
    count: [4, 8],
    gapMs: [0, 3, 10, 30],
    takes: [1, 2, 0],
    ms: [0, 10, 60],
    fails: [0, 0, 1],
    repeats: [0, 1],
    cancels: [0, 0, 1],
  },
  async (client, { count, gapMs, takes, ms, fails, repeats, cancels }) => {
    const conversation: Conversation = { key: newTaskId(), sent: [], isOrdered: cancels === 0 };
    client.recorder.conversations.push(conversation);
    const send = async (message: string) => {
      const signal = { name: 'message', payload: message, ...(repeats === 1 && { id: message }) };
      const startedMs = performance.now();
      const task = await client.reeve.submit('inbox', { takes, ms, fails }, { unique: conversation.key, signal });
      if (performance.now() - startedMs > OVERTAKE_MS) conversation.isOrdered = false;
      return task;
    };
    for (let at = 0; at < count; at += 1) {
      const task = await send(`m${at}`);
      conversation.sent.push(`m${at}`);
      if (cancels === 1 && at === 2) await client.call('cancel', task);
      await sleep(gapMs);
      if (repeats === 1) await send(`m${Math.max(0, at - 1)}`);
    }
  },
);
