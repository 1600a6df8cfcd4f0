import { expect, jest, test } from '@jest/globals';
import { deferred } from '@reeve/base';
import { WorkerStore } from '@reeve/task-store';
import { atTestEnd, eventually } from '@reeve/testkit';
import { runWorker } from '../src/index.ts';
import { startReeve } from '../src/testing.ts';

test('a worker does not announce the start of a task that it has handed back and been assigned again', async () => {
  const { reeve, connect, stop } = await startReeve();
  atTestEnd(stop);
  const [hasRead, mayContinue, announced] = [deferred(), deferred(), deferred<string>()];
  const { readAssignments, announceStart, update, handBack } = WorkerStore.prototype;
  // The primary does not learn that the worker drains, and the second assignment stays until the worker leaves.
  jest.spyOn(WorkerStore.prototype, 'update').mockImplementation(function (this: WorkerStore, record) {
    return update.call(this, { ...record, phase: 'accepting' });
  });
  jest.spyOn(WorkerStore.prototype, 'handBack').mockImplementationOnce(async function (this: WorkerStore, taskIds) {
    await handBack.call(this, taskIds);
    await eventually(async () => (await this.assigned()).length === 1, { what: 'the task is assigned again' });
    mayContinue.resolve();
    await announced.promise;
  });
  jest.spyOn(WorkerStore.prototype, 'announceStart').mockImplementationOnce(async function (this: WorkerStore, task) {
    jest.spyOn(this, 'readAssignments').mockImplementationOnce(async (taskIds) => {
      const found = await readAssignments.call(this, taskIds);
      hasRead.resolve();
      await mayContinue.promise;
      return found;
    });
    const answer = await announceStart.call(this, task);
    announced.resolve(answer);
    return answer;
  });
  const worker = await runWorker({ connect, queues: ['once'], handlers: { charge: () => 'charged' }, signals: [] });
  const task = await reeve.submit('charge', null, { queue: 'once', once: true });
  await hasRead.promise;
  const drained = worker.drain();
  expect(await announced.promise).toBe('withheld');
  jest.restoreAllMocks();
  await drained;

  const next = await runWorker({ connect, queues: ['once'], handlers: { charge: () => 'charged' }, signals: [] });
  atTestEnd(() => next.stop());
  expect(await task.result()).toBe('charged');
});
