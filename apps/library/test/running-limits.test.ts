import { setImmediate as nextTurn } from 'node:timers/promises';
import { describe, expect, test } from '@jest/globals';
import { deferred } from '@reeve/base';
import { durableHandler, handler, type SubmitOptions, type TaskHandle } from '@reeve/sdk';
import { eventually } from '@reeve/testkit';
import { shareServer } from './shared-server.ts';

const serve = shareServer();

/** A worker whose handlers ignore their signals until `release` is called. */
async function serveStubborn(queue: string, concurrency: number) {
  const [started, released, abandoned] = [deferred(), deferred(), deferred()];
  const events: string[] = [];
  const ignoreSignal = async () => {
    started.resolve();
    await released.promise;
    events.push('stubborn');
  };
  const handlers = {
    plain: ignoreSignal,
    durable: durableHandler({ run: (_, { step }) => step('work', ignoreSignal, { timeout: 1, retries: 0 }) }),
    next: () => void events.push('next'),
  };
  const ignore = () => {};
  const warn = ({ event }: { event?: unknown }) => event === 'handler_not_stopped' && abandoned.resolve();
  const logger = { debug: ignore, info: ignore, warn, error: ignore };
  const reeve = await serve({ handlers, queues: [queue], concurrency, graceMs: 1, resources: { seat: 1 }, logger });
  const submit = (name: string, options: SubmitOptions = {}) => reeve.submit(name, null, { ...options, queue });
  return { reeve, submit, events, started: started.promise, abandoned: abandoned.promise, release: released.resolve };
}

const stateOf = async (task: TaskHandle) => (await task.describe()).state;

describe('in-process code that ignores its abort signal', () => {
  test.each<[string, string, SubmitOptions]>([
    ['key', 'plain', { keys: ['serial:a'] }],
    ['resources', 'plain', { needs: { seat: 1 } }],
    ['queue-limit', 'plain', {}],
    ['step-key', 'durable', { keys: ['serial:b'] }],
  ])('keeps its %s until it returns', async (queue, name, options) => {
    const { reeve, submit, events, abandoned, release } = await serveStubborn(queue, 5);
    if (queue === 'queue-limit') await reeve.queues.set(queue, { limit: 1 });
    const first = await submit(name, { ...options, ...(name === 'plain' && { timeout: 1 }) });
    const second = await submit('next', options);
    await abandoned;
    // A task without these limits finishes after anything that the worker has reported so far.
    if (queue !== 'queue-limit') await (await submit('next')).result();
    expect([await stateOf(first), await stateOf(second)]).toEqual(['running', 'waiting']);
    release();
    expect(await first.finished()).toMatchObject({ outcome: 'failed' });
    await second.result();
    expect(events.slice(-2)).toEqual(['stubborn', 'next']);
  });

  test('keeps its key after a cancellation', async () => {
    const { submit, events, started, abandoned, release } = await serveStubborn('cancelled', 5);
    const first = await submit('plain', { keys: ['serial:c'] });
    const second = await submit('next', { keys: ['serial:c'] });
    await started;
    await first.cancel();
    await abandoned;
    await (await submit('next')).result();
    release();
    await second.result();
    expect([(await first.finished()).outcome, events]).toEqual(['cancelled', ['next', 'stubborn', 'next']]);
  });

  test('fails a task without limits after the grace period, and keeps its slot', async () => {
    const { submit, events, release } = await serveStubborn('slot', 1);
    expect(await (await submit('plain', { timeout: 1 })).finished()).toMatchObject({ error: { code: 'timed_out' } });
    const second = await submit('next');
    await eventually(async () => (await stateOf(second)) !== 'waiting', { what: 'the worker has the task' });
    await nextTurn();
    release();
    await second.result();
    expect(events).toEqual(['stubborn', 'next']);
  });
});

test('a durable handler that has lent its slot runs its next step only in a free slot', async () => {
  const [lent, occupied, woken, released] = [deferred(), deferred(), deferred(), deferred()];
  const events: string[] = [];
  const sleeper = durableHandler({
    run: async (_, { sleep, step }) => {
      const sleeping = sleep('long', '1h');
      lent.resolve();
      await Promise.race([sleeping, occupied.promise]);
      woken.resolve();
      await step('work', () => void events.push('step'));
    },
  });
  const other = handler({
    run: async () => {
      occupied.resolve();
      await released.promise;
      events.push('other');
    },
  });
  const reeve = await serve({ handlers: { sleeper, other }, queues: ['lent'], concurrency: 1 });
  const first = await reeve.submit('sleeper', null, { queue: 'lent' });
  await lent.promise;
  await reeve.submit('other', null, { queue: 'lent' });
  await woken.promise;
  for (let reads = 0; reads < 20; reads += 1) await first.describe();
  released.resolve();
  await eventually(() => events.length === 2, { what: 'both have run' });
  expect(events).toEqual(['other', 'step']);
});
