import { expect, test } from '@jest/globals';
import { deferred } from '@reeve/base';
import { type DurableHandlerContext, durableHandler } from '@reeve/sdk';
import { atTestEnd } from '@reeve/testkit';
import { runWorker } from '../../src/index.ts';
import { startReeve } from '../../src/testing.ts';

test('onError receives each failed try of a step once, and steps() lists them even after a manual retry', async () => {
  const { reeve, connect, stop } = await startReeve();
  atTestEnd(stop);
  const refuse = () => Promise.reject(Object.assign(new Error('refused'), { responseBody: 'no credit' }));
  const ask = ({ step }: DurableHandlerContext) => step('model', refuse, { retries: 1, backoff: 1 });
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
    expect((await task.steps()).entries[0]).toMatchObject({ failedTries });
  }
  const [task] = tasks;
  const fixed = durableHandler({ run: (_, { step }) => step('model', () => 'answer') });
  const next = await runWorker({ connect, handlers: { awaited: fixed }, signals: [] });
  await task?.retry();
  await task?.result();
  expect((await task?.steps())?.entries).toMatchObject([{ value: 'answer', failedTries: [{}, {}] }]);
  await next.drain();
});

test('steps() has the output of each try of parallel steps', async () => {
  const run = async (_: unknown, { step, log }: DurableHandlerContext) => {
    const both = deferred<void>();
    const talk = (name: string) =>
      step(
        name,
        async ({ attempt }) => {
          log(`${name} begins try ${attempt}`);
          if (name === 'b') both.resolve();
          await both.promise;
          log(`${name} ends`);
          if (name === 'a' && attempt === 1) throw new RangeError('busy');
        },
        { retries: 1, backoff: 1 },
      );
    const steps = Promise.all([talk('a'), talk('b')]);
    log('outside');
    await steps;
    await step('quiet', () => {});
  };
  const { reeve, stop } = await startReeve({ handlers: { talk: durableHandler({ run }) }, onError: () => {} });
  atTestEnd(stop);
  const task = await reeve.submit('talk');
  await task.result();
  const { entries } = await task.steps();
  const logs = entries.map(({ name, failedTries = [], lastTry }) => [
    name,
    [...failedTries, lastTry].map((one) => one?.log),
  ]);
  expect(Object.fromEntries(logs)).toEqual({
    a: ['a begins try 1\na ends\n', 'a begins try 2\na ends\n'],
    b: ['b begins try 1\nb ends\n'],
    quiet: [undefined],
  });
});
