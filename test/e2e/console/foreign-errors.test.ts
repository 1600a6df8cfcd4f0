import { beforeAll, expect, jest, test } from '@jest/globals';
import { startReeve } from '@reeve/library/testing';
import { runWorker } from '@reeve/library/worker';
import { durableHandler, handler } from '@reeve/sdk';
import { atTestEnd, eventuallyPasses } from '@reeve/testkit';
import { startConsole, type TestConsole } from '../console-stage.ts';
import { findLeaks, listGetRequests, SECRET } from './sensitive-stage.ts';

jest.setTimeout(90_000);

const fail = handler({
  run: (message: string) => {
    throw new Error(message);
  },
});
const PAYROLL = { queue: 'payroll', retries: 0 };
const parent = handler({
  run: async (_: unknown, { submit }) => (await submit('leak', null, PAYROLL)).result(),
});
const durable = durableHandler({
  run: async (_: unknown, { step, submit }) => {
    const child = await submit('parent', null, { childKey: 'pay', retries: 0 });
    const error = await child.result().catch((thrown: unknown) => thrown);
    await step('report', () => Promise.reject(error), { retries: 0 });
  },
});
const leak = handler({ run: (_: unknown, context) => fail.run(SECRET, context) });

let web: TestConsole;
let taskIds: readonly string[];
let ownFailure: string;

async function openKey(name: string, queues: readonly string[]) {
  const { key } = await web.ask<{ readonly key: string }>('/tokens', { name, may: ['read', 'payloads'], queues });
  return (path: string) => web.send(`/api/v1${path}`, { headers: { authorization: `Bearer ${key}` } });
}

beforeAll(async () => {
  const { reeve, connect, stop } = await startReeve();
  atTestEnd(stop);
  web = await startConsole(connect);
  const handlers = { fail, leak, parent, durable } as never;
  const worker = await runWorker({ connect, handlers, queues: ['default', 'payroll'], signals: [], onError: () => {} });
  atTestEnd(() => worker.stop());
  const submitWorkflow = (name: string, task: object) =>
    reeve.workflows.submit(name, { version: 3, steps: { pay: { task: { retries: 0, ...task } } } } as never);
  const tasks = [
    await reeve.submit('parent', null, { retries: 0 }),
    await reeve.submit('durable', null, { retries: 0 }),
    await submitWorkflow('direct', { handler: 'leak', ...PAYROLL }),
    await submitWorkflow('indirect', { handler: 'parent' }),
    await submitWorkflow('own', { handler: 'fail', payload: 'own reason' }),
  ];
  taskIds = tasks.map(({ taskId }) => taskId);
  ownFailure = taskIds.at(-1) as string;
  const statuses = await Promise.all(taskIds.map((taskId) => reeve.task(taskId).finished()));
  for (const { error } of statuses.slice(0, -1)) expect(error?.message).toContain(SECRET);
  await eventuallyPasses(async () =>
    expect(await web.ask('/tasks/counts?queue=payroll')).toMatchObject({ states: { failed: 4 } }),
  );
});

test('no GET route shows the error of another queue through a parent', async () => {
  expect(await findLeaks(await openKey('team', ['default']), listGetRequests(taskIds, 'default'))).toEqual([]);
});

test('a restricted key sees the errors that parents quote from its own queues', async () => {
  const [one, both] = await Promise.all([openKey('one', ['default']), openKey('both', ['default', 'payroll'])]);
  for (const path of [`/tasks/${ownFailure}`, `/workflows/${ownFailure}`, `/tasks?id=${ownFailure}`])
    expect((await one(path)).body).toContain('own reason');
  for (const taskId of taskIds.slice(0, -1)) expect((await both(`/tasks/${taskId}`)).body).toContain(SECRET);
});
