import { describe, expect, test } from '@jest/globals';
import { buildCompletionNotice, Layout, type Notice, newTaskParts, readInput, type TaskStatus } from '@reeve/tasks';
import { idOf, specOf } from './fixtures.ts';

const task = { taskId: idOf(1), spec: specOf({ notify: 'https://example.com/hook' }) };

test('newTaskParts() creates a marker only for a task with a webhook', () => {
  const layout = new Layout();
  const listPaths = (spec = task.spec) => newTaskParts(layout, { ...task, spec }).map(({ path }) => path);
  expect(listPaths()).toEqual([layout.task(task.taskId), layout.notice(task.taskId)]);
  expect(listPaths(specOf({}))).toEqual([layout.task(task.taskId)]);
});

describe('buildCompletionNotice()', () => {
  const largest = 'x'.repeat(16 * 1024 - 2);
  const plain = { taskId: task.taskId, outcome: 'succeeded', queue: 'default', handler: 'echo' };

  test.each([
    ['has no result if the task has none', undefined, {}],
    ['includes a result of 16 KiB', largest, { result: largest }],
    ['says that it omits a larger result', `${largest}x`, { omitted: ['result'] }],
  ])('%s', (_, result, expected) => {
    const status: TaskStatus = { outcome: 'succeeded', result, attempts: 1, finishedAt: 5 };
    const notice = buildCompletionNotice(task, { status, now: 6 });
    const { event } = (notice && readInput(notice.spec.work)) as Notice;
    expect(event.data).toEqual({ ...plain, attempts: 1, finishedAt: 5, ...expected });
  });
});
