import { expect, test } from '@jest/globals';
import { fanOutHandler, findKeyDeadlock, type TaskSpec, toAncestorDeadlock } from '@reeve/tasks';
import { idOf, specOf } from './fixtures.ts';

const waiter = { taskId: idOf(1), keys: ['serial:a', 'customer:a'] };
const payload = { workflow: { steps: { shards: { task: { handler: 'echo', keys: ['serial:a'] } } } } };
const sharded = { kind: 'handler', handler: fanOutHandler('shards', 'echo'), payload } as const;

test.each<[string, Partial<TaskSpec>, boolean]>([
  ['the same serial key', { keys: ['serial:a'] }, true],
  ['another serial key', { keys: ['serial:b'] }, false],
  ['a key that is not serial', { keys: ['customer:a'] }, false],
  ['no key', {}, false],
  ['shards that need the key, as a child', { work: sharded, parent: waiter.taskId }, true],
  ['shards that may have finished earlier', { work: sharded }, false],
])('findKeyDeadlock() for an awaited task with %s', (_, spec, isDeadlock) => {
  expect(findKeyDeadlock(waiter, { taskId: idOf(2), spec: specOf(spec) }) !== undefined).toBe(isDeadlock);
});

test('toAncestorDeadlock() tells the task itself from an ancestor', () => {
  expect(toAncestorDeadlock(idOf(1), idOf(1)).message).toContain('waits for itself');
  expect(toAncestorDeadlock(idOf(1), idOf(2)).message).toContain(`waits for its ancestor ${idOf(2)}`);
});
