import { expect, jest, test } from '@jest/globals';
import type { TaskId } from '@reeve/tasks';
import { childTime } from '../src/children/child-id.ts';
import { ChildListings, type Folder } from '../src/durable/child-listings.ts';
import { newTaskId } from '../src/index.ts';

function childOf(parent: TaskId): TaskId {
  const time = childTime(parent).toString(16).padStart(12, '0');
  return `${time.slice(0, 8)}-${time.slice(8)}${newTaskId().slice(13)}` as TaskId;
}

test('lists again only for a parent that has finished since, and then finds its new child', async () => {
  const root = newTaskId() as TaskId;
  const [early, late] = [childOf(root), childOf(root)];
  const tree = { tasks: [root, early, late], statuses: [root, early] };
  const list = jest.fn(async (folder: Folder) => [...tree[folder]]);
  const listings = new ChildListings();
  expect(await listings.find(root, 'tasks', list)).toEqual([early, late]);
  await listings.find(early, 'tasks', list);
  expect(list).toHaveBeenCalledTimes(2);

  const grandchild = childOf(late);
  tree.tasks.push(grandchild);
  tree.statuses.push(late);
  const found = await Promise.all([1, 2].map(() => listings.find(late, 'tasks', list)));
  expect(found).toEqual([[grandchild], [grandchild]]);
  expect(list).toHaveBeenCalledTimes(4);
});
