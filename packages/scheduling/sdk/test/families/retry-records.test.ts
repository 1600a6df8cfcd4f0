import { expect, test } from '@jest/globals';
import type { Coordination } from '@reeve/client';
import { readRetries } from '@reeve/sdk-core/waiting/task-records';
import { encodeRecord, Layout, type TaskId } from '@reeve/tasks';
import { newTaskId } from '../../src/index.ts';

test("an unreadable retry record does not hide the other tasks' records", async () => {
  const taskIds = [newTaskId(), newTaskId()] as TaskId[];
  const records = [Buffer.from('damaged'), encodeRecord('retry', { attempts: 1, workersLost: 0, notBefore: 5 })];
  const multiRead = async () => records.map((data) => ({ ok: true, op: 'getData', data, stat: { version: 0 } }));
  const client = { multiRead } as unknown as Coordination;
  const found = await readRetries(client, { layout: new Layout(), request: {} }, taskIds);
  expect([...found.keys()]).toEqual(taskIds.slice(1));
});
