import { afterEach, expect, jest, test } from '@jest/globals';
import { TaskStore } from '@reeve/task-store';
import { newTaskId } from '../src/index.ts';
import { Stage } from './stage.ts';

afterEach(() => void jest.restoreAllMocks());

test('submits with signals share a transaction, and an abort ends only its own submit', async () => {
  const reeve = await (await Stage.open()).reeve();
  const submit = (signal: AbortSignal, id = newTaskId()) => reeve.submitAll([{ handler: 'resize', id }], { signal });
  const { signal } = new AbortController();
  await submit(signal);
  const writeGroup = jest.spyOn(TaskStore.prototype, 'submitAtomically');
  await Promise.all([submit(signal), submit(new AbortController().signal)]);
  expect(writeGroup.mock.calls.map(([tasks]) => tasks.length)).toEqual([2]);

  const [aborting, abortedId] = [new AbortController(), newTaskId()];
  writeGroup.mockImplementationOnce(async (_tasks, options) => {
    aborting.abort();
    throw options?.signal?.reason;
  });
  expect(await Promise.allSettled([submit(aborting.signal, abortedId), submit(signal)])).toMatchObject([
    { status: 'rejected', reason: { code: 'aborted' } },
    { status: 'fulfilled' },
  ]);
  await expect(reeve.task(abortedId).describe()).rejects.toMatchObject({ code: 'task_unknown' });
});
