import { afterEach, beforeEach, expect, jest, test } from '@jest/globals';
import { deferred } from '@reeve/base';
import { BlobError, BlobWaits, toUnavailableError } from '@reeve/task-store';
import { BLOB_WAIT_KEEP_MS, type TaskId } from '@reeve/tasks';

const taskId = 'task' as TaskId;

beforeEach(() => void jest.useFakeTimers());
afterEach(() => void jest.useRealTimers());

function begin(waits: BlobWaits, value: string, signal?: AbortSignal) {
  const transfer = deferred();
  const ended = waits.observe({ taskId, value, signal }, () => transfer.promise).catch(() => {});
  return (error?: Error) => {
    if (error === undefined) transfer.resolve();
    else transfer.reject(error);
    return ended;
  };
}

test('BlobWaits lists a task until each of its failed values has moved, or is lost for good', async () => {
  const waits = new BlobWaits();
  for (const value of ['a', 'b']) await begin(waits, value)(toUnavailableError('down'));
  await begin(waits, 'a')();
  expect(waits.taskIds).toEqual([taskId]);
  await begin(waits, 'b')(new BlobError({ code: 'blob_missing' }, 'gone'));
  expect(waits.taskIds).toEqual([]);
});

test('BlobWaits lists a task during a slow try, and for a while after a failed one', async () => {
  const waits = new BlobWaits();
  await begin(waits, 'a')(toUnavailableError('down'));
  const end = begin(waits, 'a');
  jest.advanceTimersByTime(2 * BLOB_WAIT_KEEP_MS);
  expect(waits.taskIds).toEqual([taskId]);
  await end(toUnavailableError('silent'));
  jest.advanceTimersByTime(BLOB_WAIT_KEEP_MS);
  expect(waits.taskIds).toEqual([]);
});

test('BlobWaits ignores a try that its caller ends early', async () => {
  const waits = new BlobWaits();
  await begin(waits, 'a', AbortSignal.abort())(toUnavailableError('aborted'));
  expect(waits.taskIds).toEqual([]);
});
