import { beforeAll, expect, test } from '@jest/globals';
import { encodeRetry, type TaskId } from '@reeve/tasks';
import type { Reeve, TaskFilter } from '../src/index.ts';
import { Stage } from './stage.ts';

let stage: Stage;
let reeve: Reeve;
const ids = new Map<string, TaskId>();

beforeAll(async () => {
  stage = await Stage.open();
  reeve = await stage.reeve();
  const submit = async (name: string, options: object) => {
    const { taskId } = await reeve.submit(name, { note: `for ${name}` }, { tags: { name }, ...options });
    ids.set(name, taskId);
    return taskId;
  };
  const suspend = (taskId: TaskId, suspended: object) =>
    stage.client.create(
      stage.layout.retry(taskId),
      encodeRetry({ attempts: 1, workersLost: 0, notBefore: Date.now() + 3_600_000, suspended }),
    );
  await submit('ready', { fairnessKey: 'acme' });
  await submit('delayed', { fairnessKey: '42', delay: '1h' });
  await suspend(await submit('approval', { fairnessKey: 'acme2' }), { signals: ['approve', 'reject'] });
  await suspend(await submit('asleep', {}), { until: Date.now() + 3_600_000 });
  const resumed = await submit('resumed', {});
  await suspend(resumed, { signals: ['approve'] });
  await stage.addWorker('w1', [resumed]);
  await stage.finish([await submit('failed', { fairnessKey: 'acme' })], { outcome: 'failed' });
});

test.each<[TaskFilter, string[]]>([
  [{ fairnessKey: 'acme' }, ['failed', 'ready']],
  [{ fairnessKey: [42, 'acme2'] }, ['approval', 'delayed']],
  [{ awaitingSignal: true }, ['approval']],
  [{ awaitingSignal: 'reject' }, ['approval']],
  [{ awaitingSignal: 'other' }, []],
  [{ phase: 'sleeping' }, ['asleep', 'approval']],
  [{ state: ['running', 'failed'] }, ['failed', 'resumed']],
  [{ handler: 'ready', since: '1h' }, ['ready']],
  [{ handler: [] }, []],
  [{ until: '1h' }, []],
  [{ text: 'FOR delayed' }, ['delayed']],
  [{ tags: { name: ['ready', 'asleep'] } }, ['asleep', 'ready']],
  [{ finishedUntil: new Date(2_000) }, ['failed']],
])('tasks.list() and tasks.count() with %j find %j', async (filter, names) => {
  const { tasks } = await reeve.tasks.list(filter);
  expect(tasks.map(({ taskId, spec }) => [taskId, spec?.tags])).toEqual(names.map((name) => [ids.get(name), { name }]));
  expect(await reeve.tasks.count(filter)).toBe(names.length);
});

test.each<[unknown, unknown]>([
  [undefined, {}],
  [{}, {}],
  [{ tags: {} }, {}],
  [{ text: '' }, {}],
  [{ queue: 'default', fairnessKey: undefined }, {}],
  [{ queue: 'default', fairnessKey: null }, {}],
  [{ queue: 'default', tenant: 'acme' }, {}],
  [{ state: 'failed' }, {}],
  [{ since: '1700000000000' }, {}],
  [{ queue: 'default' }, { dryrun: true }],
  [{ queue: 'default' }, { perSecond: 0 }],
])('tasks.cancel() refuses the filter %p with the options %p', async (filter, options) => {
  await expect(reeve.tasks.cancel(filter as never, options as never)).rejects.toMatchObject({
    code: 'invalid_argument',
  });
});

test('bulk changes affect only the matching tasks', async () => {
  const mine = { handler: 'bulk', fairnessKey: 'a' };
  const handles = await reeve.submitAll([mine, mine, { ...mine, once: true }, { ...mine, fairnessKey: 'b' }]);
  expect(await reeve.tasks.move(mine, { to: 'slow', dryRun: true })).toMatchObject({ tasks: 3, done: 0 });
  expect(await reeve.tasks.move(mine, { to: 'slow', limit: 2 })).toMatchObject({ tasks: 2, done: 2 });
  expect(await reeve.tasks.count({ queue: 'slow' })).toBe(2);
  await stage.finish(
    handles.map(({ taskId }) => taskId),
    { outcome: 'failed' },
  );
  expect(await reeve.tasks.retry(mine)).toMatchObject({ done: 2, leftOut: { once: 1 } });
  expect(await reeve.tasks.delete({ ...mine, finishedUntil: 1_999 })).toMatchObject({ tasks: 0 });
  expect(await reeve.tasks.delete(mine)).toMatchObject({ done: 1 });
  expect(await reeve.tasks.cancel(mine)).toMatchObject({ done: 2 });
  expect(await reeve.tasks.count({ handler: 'bulk', state: 'failed' })).toBe(1);
});
