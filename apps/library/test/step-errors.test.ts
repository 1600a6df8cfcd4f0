import { expect, test } from '@jest/globals';
import { type DurableContext, durableHandler } from '@reeve/sdk';
import { atTestEnd } from '@reeve/testkit';
import { runWorker } from '../src/index.ts';
import { startReeve } from '../src/testing.ts';

test('onError receives each failed try of a step once, and steps() lists them even after a manual retry', async () => {
  const { reeve, connect, stop } = await startReeve();
  atTestEnd(stop);
  const refuse = () => Promise.reject(Object.assign(new Error('refused'), { responseBody: 'no credit' }));
  const ask = ({ step }: DurableContext) => step('model', refuse, { retries: 1, backoff: 1 });
  const handlers = {
    awaited: durableHandler({ run: (_, context) => ask(context) }),
    undoable: durableHandler({ run: (_, { step }) => step('model', refuse, { retries: 1, backoff: 1, undo() {} }) }),
    floating: durableHandler({ run: async (_, context) => void ask(context) }),
  };
  const events: { readonly taskId?: string; readonly event: string }[] = [];
  const worker = await runWorker({ connect, handlers, signals: [], onError: (_, facts) => events.push(facts) });
  const tasks = [await reeve.submit('awaited'), await reeve.submit('floating'), await reeve.submit('undoable')];
  await Promise.all(tasks.map((task) => task.finished()));
  await worker.drain();
  for (const task of tasks) {
    const own = events.filter(({ taskId }) => taskId === task.taskId);
    expect(own.map(({ event }) => event)).toEqual(['step_retrying', 'handler_failed']);
    const failedTries = [1, 2].map((attempt) => ({ attempt, fields: { responseBody: 'no credit' } }));
    expect((await task.steps()).entries).toMatchObject([{ failedTries }]);
  }
  const [task] = tasks;
  const fixed = durableHandler({ run: (_, { step }) => step('model', () => 'answer') });
  const next = await runWorker({ connect, handlers: { awaited: fixed }, signals: [] });
  await task?.retry();
  await task?.result();
  expect((await task?.steps())?.entries).toMatchObject([{ value: 'answer', failedTries: [{}, {}] }]);
  await next.drain();
});
