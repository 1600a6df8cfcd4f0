import { expect, test } from '@jest/globals';
import { newTaskId, SPEC_DEFAULTS, type TaskId, type TaskSpec } from '@reeve/tasks';
import { countTenants, sumHeldResources, TaskIndex } from '../src/index.ts';

const NOW = 1_766_000_000_000;

function addTask(index: TaskIndex, number: number, more: Partial<TaskSpec>, workerId?: string): TaskId {
  const random = new Uint8Array(10);
  new DataView(random.buffer).setUint32(6, number);
  const taskId = newTaskId(NOW, random);
  index.submitted(taskId);
  index.learnSpec(taskId, {
    ...SPEC_DEFAULTS,
    work: { kind: 'handler', handler: 'a', payload: null },
    submittedAt: NOW,
    ...more,
  });
  if (workerId !== undefined) index.assigned(taskId, { workerId }, NOW);
  return taskId;
}

test('countTenants() counts the running and ready tasks of one queue', () => {
  const index = new TaskIndex();
  addTask(index, 1, { fairnessKey: 'acme' });
  addTask(index, 2, { fairnessKey: 'acme' });
  addTask(index, 3, { fairnessKey: 'acme', notBefore: NOW + 1 });
  addTask(index, 4, { fairnessKey: 'acme', queue: 'other' });
  addTask(index, 5, { fairnessKey: 'globex' }, 'w');
  addTask(index, 6, {});
  index.ended(addTask(index, 7, { fairnessKey: 'done' }), { outcome: 'succeeded', attempts: 1, finishedAt: NOW });
  expect(countTenants(index.rows, { queue: ['default'] }, NOW).tenants).toEqual([
    { fairnessKey: 'globex', running: 1, ready: 0 },
    { fairnessKey: 'acme', running: 0, ready: 2 },
    { running: 0, ready: 1 },
  ]);
});

test('countTenants() sums the tenants beyond the first hundred, and keeps names through a compaction', () => {
  const index = new TaskIndex();
  const ids = Array.from({ length: 10_200 }, (_, number) => addTask(index, number, { fairnessKey: `t${number}` }));
  for (const taskId of ids.slice(0, 10_050)) index.learnSpec(taskId, undefined);
  index.rows.compact();
  const { tenants, others } = countTenants(index.rows, {}, NOW);
  expect([index.rows.tenants.size, tenants.length, tenants[0]?.fairnessKey, others.ready]).toEqual([
    151,
    100,
    't10050',
    50,
  ]);
});

test('sumHeldResources() adds the needs of running tasks by worker', () => {
  const index = new TaskIndex();
  for (const number of [1, 2, 3]) addTask(index, number, { needs: { cpu: 0.1 } }, 'a');
  addTask(index, 4, { needs: { cpu: 1, gpu: 1 } }, 'a');
  addTask(index, 5, { needs: { cpu: 8 } });
  addTask(index, 6, {}, 'b');
  expect([...sumHeldResources(index.rows)]).toEqual([['a', { cpu: 1.3, gpu: 1 }]]);
});
