import { expect, test } from '@jest/globals';
import { NameTally } from '../src/changes/name-tally.ts';

test('counts a task once per name', () => {
  const tally = new NameTally();
  expect(tally.describe()).toBeUndefined();
  tally.add(['mail-1', 'mail-2', 'charge', 'charge']);
  tally.add(['charge']);
  expect(tally.describe()).toBe('"charge" (2 tasks), "mail-1" (1 task), "mail-2" (1 task)');
});

test('shows a loop as one name', () => {
  const tally = new NameTally();
  tally.add([...Array.from({ length: 500 }, (_, n) => `item-${n}`), 'charge']);
  expect(tally.describe()).toBe('"item-#" (1 task), "charge" (1 task)');
});

test('bounds the names, keeps counting the known ones, and says that there are more', () => {
  const tally = new NameTally();
  for (let n = 0; n < 500; n += 1) tally.add([`order-${n}`, 'charge']);
  expect(tally.describe()).toMatch(/^"charge" \(500 tasks\)(, "order-\d+" \(1 task\)){19} and more$/);
});
