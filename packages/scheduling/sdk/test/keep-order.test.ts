import { expect, test } from '@jest/globals';
import { toRequirements } from '@reeve/tasks';
import type { SubmitOptions } from '../src/index.ts';
import { buildSchedule } from '../src/schedules/schedule-request.ts';
import { buildSpec } from '../src/submit/task-request.ts';
import { checkedWorkflow } from '../src/workflows/workflow-request.ts';
import { Stage } from './stage.ts';

const ordered = { keys: ['serial:a'], keepOrder: true };

test.each<object>([
  {},
  { keys: ['customer:1'] },
  { debounce: { key: 'a', wait: 5 } },
  { shards: 2 },
  { ...ordered, keepOrder: 'yes' },
])('buildSpec() refuses keepOrder with %j', (options) => {
  const build = () => buildSpec({ handler: 'h', keepOrder: true, ...(options as SubmitOptions) }, 0);
  expect(build).toThrow(expect.objectContaining({ code: 'invalid_task', message: expect.stringMatching('keepOrder') }));
});

test('a task with keepOrder runs on any worker, but shards with it need one that passes it on', () => {
  const findFeature = (options: SubmitOptions) => toRequirements(buildSpec({ handler: 'h', ...options }, 0)).feature;
  expect([ordered, { ...ordered, shards: 2 }].map(findFeature)).toEqual([undefined, 'keep_order']);
});

test('a schedule accepts keepOrder without a key only if its runs wait for each other', async () => {
  const request = { cron: '* * * * *', task: { handler: 'h', keepOrder: true } };
  expect((await buildSchedule('s', { ...request, overlap: 'wait' })).task.keepOrder).toBe(true);
  await expect(buildSchedule('s', request)).rejects.toThrow('serial key');
});

test('a workflow step can take the serial key for keepOrder from a reference', async () => {
  const task = { handler: 'h', keepOrder: true };
  const check = async (step: object) => checkedWorkflow('w', { steps: { a: { task: { ...task, ...step } } } });
  await expect(check({ keys: [{ $from: 'input.key' }] })).resolves.toBeDefined();
  await expect(check({})).rejects.toThrow('serial key');
});

test('submits and schedules with keepOrder are refused while the primary lacks it', async () => {
  const stage = await Stage.open();
  await stage.addPrimary('old');
  const reeve = await stage.reeve();
  const refused = { code: 'refused', facts: { reason: 'primary_outdated' } };
  await reeve.submit('h', null, { keys: ordered.keys });
  await expect(reeve.submit('h', null, ordered)).rejects.toMatchObject(refused);
  await expect(reeve.submit('h', null, { ...ordered, shards: 2 })).rejects.toMatchObject(refused);
  const schedule = { cron: '* * * * *', task: { handler: 'h', ...ordered } };
  await expect(reeve.schedules.put('s', schedule)).rejects.toMatchObject(refused);
  await expect(reeve.schedules.apply({ s: schedule })).rejects.toMatchObject(refused);
});
