import { expect, test } from '@jest/globals';
import type { TaskId } from '@reeve/tasks';
import { childId } from '../src/families/child-id.ts';

const taskId = '01a2cded-18f6-7b8d-9ac0-d2eaed90ee7b' as TaskId;

test('childId() gives the ids of earlier releases, so that a parent finds its children after an upgrade', () => {
  expect(childId({ taskId, run: 0 }, { nth: 1 })).toBe('01a2cded-18f7-770f-ac87-b05008216362');
  expect(childId({ taskId, run: 0 }, { nth: 2 })).toBe('01a2cded-18f7-75a8-b6cf-80349bfb94ca');
  expect(childId({ taskId, run: 2 }, { key: 'größe' })).toBe('01a2cded-18f7-7d1e-8308-8fb380176524');
});
