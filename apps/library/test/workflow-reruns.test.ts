import { describe, expect, test } from '@jest/globals';
import type { Workflow } from '@reeve/sdk';
import { atTestEnd } from '@reeve/testkit';
import { startReeve } from '../src/testing.ts';

const task = (payload: string, options = {}) => ({ handler: 'step', payload, ...options });
const nest = (steps: Workflow['steps']) => ({
  inner: { task: { handler: 'workflow:inner', payload: { workflow: { steps } } } },
});
const order = {
  list: { task: task('list') },
  charge: { each: { $from: 'list' }, task: { handler: 'step', repeat: 'once' } },
  ship: { after: 'charge', task: task('ship') },
} as const;

/** Runs a workflow until it fails. Each step records its payload, and fails while that is in `broken`. */
async function fail(steps: Workflow['steps'], ...failing: readonly string[]) {
  const world = { ran: [] as string[], broken: new Set(failing), list: ['ann', 'bob'] };
  const step = (name: string) => {
    world.ran.push(name);
    if (world.broken.has(name)) throw new TypeError('broken');
    return world.list;
  };
  const { reeve, stop } = await startReeve({ handlers: { step }, onError: () => {} });
  atTestEnd(stop);
  const run = await reeve.workflows.submit('order', { steps });
  expect(await run.finished()).toMatchObject({ outcome: 'failed' });
  world.broken.clear();
  const findFirst = async (taskId: string) => (await reeve.workflows.get(taskId)).steps[0]?.taskId as string;
  let list = await findFirst(run.taskId);
  while ((await reeve.task(list).describe()).spec.tags?.step === 'inner') list = await findFirst(list);
  const rerunList = async () => {
    await reeve.task(list).retry();
    await reeve.task(list).finished();
    world.ran.length = 0;
  };
  return { reeve, run, world, list, rerunList };
}

test.each([
  ['a nested workflow', nest(order)],
  ['one that is nested twice', nest(nest(order))],
])('the kept steps of %s can be neither deleted nor retried during a retry', async (_, steps) => {
  const { reeve, run, world, list } = await fail(steps, 'ship');
  world.ran.length = 0;
  await reeve.queues.pause('default');
  await run.retry();
  expect(await reeve.tasks.delete({ state: 'succeeded' })).toMatchObject({ done: 0, skipped: 3 });
  await expect(reeve.task(list).retry()).rejects.toMatchObject({ code: 'task_not_finished' });
  await reeve.queues.resume('default');
  await run.result();
  expect(world.ran).toEqual(['ship']);
  expect(await reeve.tasks.delete({ handler: 'step' })).toMatchObject({ done: 5 });
});

describe.each([
  ['a workflow', order],
  ['a nested workflow', nest(order)],
])('after the list task of %s was retried by its id', (_, steps) => {
  test('a retry refuses to repeat the at-most-once items after it', async () => {
    const { run, world, rerunList } = await fail(steps, 'bob');
    await rerunList();
    await expect(run.retry()).rejects.toMatchObject({
      code: 'task_not_resumable',
      message: expect.stringContaining('--from charge'),
    });
    expect(world.ran).toEqual([]);
  });

  test('a bulk retry does not repeat the at-most-once steps after it', async () => {
    const { reeve, world, rerunList } = await fail(steps, 'ship');
    world.broken.add('list');
    await rerunList();
    expect(await reeve.tasks.retry({ handler: 'workflow:order' })).toMatchObject({ done: 0, leftOut: { once: 1 } });
  });
});

test('a retry runs the items of a list that was retried by its id, if they may be repeated', async () => {
  const charge = { each: { $from: 'list' }, task: { handler: 'step' } };
  const { run, world, rerunList } = await fail({ ...order, charge }, 'bob');
  world.list = ['ann'];
  await rerunList();
  await run.retry();
  await run.result();
  expect(world.ran).toEqual(['ann', 'ship']);
});

test.each([
  ['charge', ['bob', 'ship']],
  ['list', ['list', 'bob', 'ship']],
])('a retry from the step %s takes a changed list', async (from, ran) => {
  const { reeve, run, world, rerunList } = await fail(order, 'bob');
  world.list = ['bob'];
  await rerunList();
  await reeve.workflows.retry(run.taskId, { from });
  await run.result();
  expect(world.ran).toEqual(ran);
});
