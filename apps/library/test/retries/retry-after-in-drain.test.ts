import { once } from 'node:events';
import { expect, test } from '@jest/globals';
import { deferred } from '@reeve/base';
import { durableHandler, RetryAfter, type RunContext, type StepContext } from '@reeve/sdk-core/handlers';
import { atTestEnd } from '@reeve/testkit';
import { runWorker } from '../../src/index.ts';
import { startReeve } from '../../src/testing/start-reeve.ts';

const HOUR_MS = 3_600_000;

/** Runs tasks that throw when a drain aborts them. Each has the key `bank:NAME`, and a backoff of at least an hour. */
async function drainWhileRunning(handler: 'plain' | 'durable', errors: Readonly<Record<string, Error>>) {
  const started = new Map(Object.keys(errors).map((name) => [name, deferred()]));
  const call = async (name: string, signal: AbortSignal) => {
    started.get(name)?.resolve();
    await once(signal, 'abort');
    throw errors[name];
  };
  const plain = (name: string, { signal }: RunContext) => call(name, signal);
  const durable = durableHandler({
    run: (name: string, { step, stream }) =>
      step('pay', async ({ signal }: StepContext) => {
        await stream('text').write('paying');
        await call(name, signal);
      }),
  });
  const { reeve, connect, stop } = await startReeve({ handlers: { probe: () => {} } });
  atTestEnd(stop);
  const worker = await runWorker({ connect, handlers: { plain, durable }, signals: [], drainMs: 1, concurrency: 10 });
  const submit = (name: string) => {
    const policy = name === 'once' ? { once: true } : { retries: 0, backoff: '2h', backoffMax: '2h' };
    return reeve.submit(handler, name, { keys: [`bank:${name}`], ...policy });
  };
  const tasks = await Promise.all(Object.keys(errors).map(submit));
  await Promise.all([...started.values()].map(({ promise }) => promise));
  const dueAtMin = Date.now() + HOUR_MS / 2;
  await Promise.all([worker.drain(), worker.stop()]);
  const readProbeReason = async () => {
    const probe = await reeve.submit('probe', null, { keys: ['bank:delay'] });
    return (await probe.describe()).reason?.code;
  };
  return { tasks, readProbeReason, isDelayed: (dueAt = 0) => dueAt > dueAtMin };
}

const createErrors = () => ({
  delay: new RetryAfter('1h', { key: 'bank' }),
  backoff: new RetryAfter(null),
  useRetry: new RetryAfter('1h', { useRetry: true }),
  other: new Error('aborted'),
});

test('a handler that throws RetryAfter after a drain has aborted it is deferred, unless it is at-most-once', async () => {
  const errors = { ...createErrors(), once: new RetryAfter('1h') };
  const { tasks, readProbeReason, isDelayed } = await drainWhileRunning('plain', errors);
  const described = await Promise.all(tasks.map((task) => task.describe()));
  expect(
    described.map(({ status, retry }) => status?.outcome ?? [retry?.lastError?.code, isDelayed(retry?.notBefore)]),
  ).toEqual([['deferred', true], ['deferred', true], ['deferred', true], ['worker_stopped', false], 'lost']);
  expect(await readProbeReason()).toBe('key_held');
});

test('a step that throws RetryAfter after a drain has aborted it keeps its delay, and has not failed', async () => {
  const { tasks, readProbeReason, isDelayed } = await drainWhileRunning('durable', createErrors());
  const steps = await Promise.all(tasks.map(async (task) => (await task.steps()).entries[0]));
  expect(steps.map((step) => [isDelayed(step?.wakeAt), step?.failures])).toEqual([
    [true, undefined],
    [true, undefined],
    [true, undefined],
    [false, undefined],
  ]);
  expect(await readProbeReason()).toBe('key_held');
});
