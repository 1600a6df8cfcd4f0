import { expect, test } from '@jest/globals';
import type { TaskView } from '@reeve/scheduler';
import { idOf } from '../../tasks/test/fixtures.ts';
import { type RetainedTask, RetainedTasks } from '../src/retention/retained-tasks.ts';
import { FakeTree } from './fake-tree.ts';

test.each([
  { count: 4, bytes: Infinity },
  { count: Infinity, bytes: 40 },
])('the descendants of a task count towards the limits %j only while it is in the list', (size) => {
  const tree = new FakeTree();
  const retained = new RetainedTasks();
  for (const at of [1, 2]) {
    tree.submit(idOf(at));
    tree.created(tree.layout.status(idOf(at)));
    const view = tree.cluster.task(idOf(at)) as TaskView;
    retained.push({ view, finish: view.finishes, at, bytes: 10, outcome: 'unread' });
  }
  retained.resizeFamily(idOf(1), { count: 4, bytes: 40 });
  const take = () => retained.takeOverdue({ ...size, timeMs: Infinity }, 3);
  const head = take() as RetainedTask;
  expect([head.at, take()]).toEqual([1, undefined]);
  retained.push(head);
  expect(take()).toBe(head);
});
