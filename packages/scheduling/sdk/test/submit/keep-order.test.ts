import { expect, test } from '@jest/globals';
import { buildSchedule } from '@reeve/operations/schedules/schedule-request';
import { buildSpec } from '@reeve/sdk-core/submit/task-request';
import { checkedWorkflow } from '@reeve/sdk-core/workflows/workflow-request';
import type { SubmitOptions } from '../../src/index.ts';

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
