import { beforeAll, expect, test } from '@jest/globals';
import { type Client, connect as openSession } from '@reeve/client';
import { connect, type Reeve, type RunContext, runWorker } from '@reeve/library';
import { TaskChangesStore } from '@reeve/task-store';
import { Layout, type TaskId } from '@reeve/tasks';
import { atTestEnd, eventually, startProcess, startReeveCoordinator } from '@reeve/testkit';
import { reeve as command } from '../fleet.ts';

const HOUR_MS = 3_600_000;
const layout = new Layout('/reeve');
let address: string;
let reeve: Reeve;
let client: Client;

beforeAll(async () => {
  ({ address } = await startReeveCoordinator({ tickMs: 500 }));
  await startProcess(command('master', '--connect', address, '--name', 'm'), { ready: /primary/ });
  reeve = await connect({ connect: address });
  client = await openSession({ servers: address });
  atTestEnd(() => reeve.close());
  atTestEnd(() => client.close());
}, 60_000);

const move = (taskId: string, to: string) => new TaskChangesStore(client, layout).move([taskId as TaskId], to);

async function recordOf(taskId: string): Promise<Record<string, unknown>> {
  const { data } = await client.getData(layout.task(taskId as TaskId));
  return JSON.parse(String(data)) as Record<string, unknown>;
}

test("a task that is moved during its first attempt finds that attempt's children in the next", async () => {
  const children: string[] = [];
  const moved: string[][] = [];
  const parent = async (_: unknown, { submit, attempt, taskId }: RunContext) => {
    children.push((await submit('child', null, { queue: 'nobody' })).taskId);
    if (attempt > 1) return;
    // Simulates a move that races with the assignment.
    moved.push([...(await move(taskId, 'elsewhere'))]);
    throw new TypeError('again');
  };
  const worker = await runWorker({
    connect: address,
    signals: [],
    queues: ['here', 'elsewhere'],
    handlers: { parent },
  });
  atTestEnd(() => worker.stop());
  const task = await reeve.submit('parent', null, { queue: 'here', retries: 1, backoffMs: 1 });
  await task.result({ timeoutMs: 30_000 });
  expect(moved).toEqual([[task.taskId]]);
  expect(children).toEqual([children[0], children[0]]);
  // A fresh retry of the finished task submits new children.
  await task.retry({ fresh: true });
  await task.result({ timeoutMs: 30_000 });
  expect(new Set(children).size).toBe(2);
}, 90_000);

test('unknown fields from a later release survive a move and a retry', async () => {
  const task = await reeve.submit('nothing', { a: 1 }, { queue: 'nobody', delayMs: HOUR_MS });
  const path = layout.task(task.taskId as TaskId);
  const before = await recordOf(task.taskId);
  await client.setData(path, Buffer.from(JSON.stringify({ ...before, colour: { of: 'later' } })));
  expect(await move(task.taskId, 'other')).toEqual([task.taskId]);
  expect(await recordOf(task.taskId)).toEqual({ ...before, colour: { of: 'later' }, queue: 'other', moved: 1 });
  await task.cancel();
  await task.finished({ timeoutMs: 30_000 });
  await task.retry();
  expect(await recordOf(task.taskId)).toMatchObject({ colour: { of: 'later' }, queue: 'other', moved: 1 });
}, 90_000);

test('a delayed or backing-off task can be started at once', async () => {
  const flaky = (_: unknown, { attempt }: RunContext) => {
    if (attempt === 1) throw new TypeError('not yet');
    return attempt;
  };
  const worker = await runWorker({ connect: address, signals: [], queues: ['late'], handlers: { flaky } });
  atTestEnd(() => worker.stop());
  const task = await reeve.submit('flaky', null, { queue: 'late', delayMs: HOUR_MS, retries: 1, backoffMs: HOUR_MS });
  await task.start();
  const failed = async () => (await task.describe()).retry?.attempts === 1;
  await eventually(failed, { what: 'its first attempt has failed', deadlineMs: 30_000 });
  await task.start();
  expect(await task.result({ timeoutMs: 30_000 })).toBe(2);
  await expect(task.start()).rejects.toMatchObject({ code: 'task_finished' });
}, 90_000);
