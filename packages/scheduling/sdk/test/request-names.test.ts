import { expect, test } from '@jest/globals';
import { checkHandler } from '@reeve/sdk-core/options/handler-defaults';
import { outboxRow } from '@reeve/sdk-core/outbox';
import { buildSpec } from '@reeve/sdk-core/submit/task-request';
import { checkedWorkflow } from '@reeve/sdk-core/workflows/workflow-request';
import { decodeSpec, encodeSpec } from '@reeve/tasks';
import { checkSchedules, checkTask, handler, type TaskRequest } from '../src/index.ts';
import { Stage } from './stage.ts';

test.each<object>([
  { handler: 'mail ' },
  { handler: '\u00A0mail' },
  { keys: ['customer: 42'] },
  { keys: ['serial:a '] },
  { unique: 'order-1 ' },
  { debounce: { key: ' a', wait: '1s' } },
  { on: { zone: 'a ' } },
  { on: { ' zone': 'a' } },
])('a new task with %j is refused, and a stored one opens', async (fields) => {
  const task = { handler: 'mail', ...fields };
  const { handler: name, ...options } = task;
  expect(() => checkTask(task)).toThrow('with a blank');
  await expect(checkSchedules({ s: { every: '1h', task } })).rejects.toThrow('with a blank');
  await expect(checkedWorkflow('w', { steps: { a: { task } } })).rejects.toThrow('with a blank');
  await expect(outboxRow(name, null, options)).rejects.toThrow('with a blank');
  const stored = buildSpec(task as TaskRequest, 1);
  expect(decodeSpec(encodeSpec(stored))).toEqual(stored);
});

test('checkTask() accepts blanks inside names', () => {
  expect(() => checkTask({ handler: 'send mail', keys: ['city:New York'], unique: 'a: b' })).not.toThrow();
});

test('checkHandler() refuses a name with a stray blank', () => {
  expect(() => checkHandler(handler({ run: () => {} }), 'mail ')).toThrow('with a blank');
});

test('a limit on a name with a stray blank is refused, and can be removed', async () => {
  const { rates, keys } = await (await Stage.open()).reeve();
  await expect(rates.set({ handler: 'mail ' }, '1/s')).rejects.toThrow('with a blank');
  await expect(rates.set({ key: 'api: a' }, '1/s')).rejects.toThrow('with a blank');
  await expect(keys.set('api:a ', { limit: 1 })).rejects.toThrow('with a blank');
  expect([await rates.remove({ handler: 'mail ' }), await keys.remove('api:a ')]).toEqual([false, false]);
});
