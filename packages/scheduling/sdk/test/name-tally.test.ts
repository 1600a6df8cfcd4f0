import { expect, test } from '@jest/globals';
import type { TaskId } from '@reeve/tasks';
import { NameTally } from '../src/admin/name-tally.ts';

const id = (n: number) => `task-${n}` as TaskId;

test('counts a task once per name, and only if it is retried', () => {
  const tally = new NameTally();
  tally.add(id(1), ['mail-1', 'mail-2', 'charge', 'charge']);
  tally.add(id(2), ['charge']);
  tally.add(id(3), ['charge', 'ship']);
  expect(tally.describe((taskId) => taskId !== id(3))).toBe('"charge" (2 tasks), "mail-1" (1 task), "mail-2" (1 task)');
  expect(tally.describe(() => false)).toBeUndefined();
});

test('shows a loop as one name', () => {
  const tally = new NameTally();
  tally.add(id(1), [...Array.from({ length: 500 }, (_, n) => `item-${n}`), 'charge']);
  expect(tally.describe(() => true)).toBe('"item-#" (1 task), "charge" (1 task)');
});

test('bounds the names, keeps counting the known ones, and says that there are more', () => {
  const tally = new NameTally();
  for (let n = 0; n < 500; n += 1) tally.add(id(n), [`order-${n}`, 'charge']);
  expect(tally.describe(() => true)).toMatch(/^"charge" \(500 tasks\)(, "order-\d+" \(1 task\)){19} and more$/);
  expect(tally.describe((taskId) => taskId === id(499))).toBe('"charge" (1 task) and more');
});
