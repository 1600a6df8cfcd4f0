import { expect, test } from '@jest/globals';
import type { TaskPage } from '@reeve/console/answers';
import { pushedOut, stabilizeRows } from '../src/data/stable-rows.ts';

type State = TaskPage['tasks'][number]['state'];
const page = (...tasks: readonly [string, State][]): TaskPage => ({
  tasks: tasks.map(([taskId, state]) => ({ taskId, state, submittedAt: 0, attempts: 0 })),
  omitted: [],
});

test('stabilizeRows() updates rows in place when newer tasks arrive', () => {
  const shown = page(['2', 'running'], ['1', 'running']);
  const data = page(['3', 'waiting'], ['2', 'succeeded'], ['1', 'running']);
  expect(stabilizeRows(shown, data)).toEqual({ page: page(['2', 'succeeded'], ['1', 'running']), newer: 1 });
});

test('stabilizeRows() does not restore tasks that have left the list', () => {
  const first = stabilizeRows(undefined, page(['2', 'failed'], ['1', 'failed']));
  const retried = stabilizeRows(first.page, page(['1', 'failed']));
  expect(stabilizeRows(retried.page, page(['3', 'failed'], ['1', 'failed']))).toEqual({
    page: page(['1', 'failed']),
    newer: 1,
  });
});

test('stabilizeRows() updates rows that have dropped off the newest page', () => {
  const shown = page(['2', 'running'], ['1', 'running']);
  const data = page(['4', 'waiting'], ['3', 'waiting']);
  expect(pushedOut(shown, data)).toEqual(['2', '1']);
  const { tasks } = page(['2', 'failed'], ['1', 'succeeded']);
  expect(stabilizeRows(shown, data, tasks)).toEqual({ page: page(['2', 'failed'], ['1', 'succeeded']), newer: 2 });
});
