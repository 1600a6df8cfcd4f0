import { expect, test } from '@jest/globals';
import { PendingTask } from '@reeve/scheduler';
import { idOf } from '../../../tasks/test/fixtures.ts';
import { BlockedTasks } from '../../src/gates/blocked-tasks.ts';
import { Reservations } from '../../src/gates/reservations.ts';

test('a reservation lapses a minute after its task could start, and the next one lasts twice as long', () => {
  const blocked = new BlockedTasks(() => true);
  const reservations = new Reservations({ blocked, canStart: () => true, dependsOn: () => false });
  const task = new PendingTask(idOf(1));
  const isReservedAt = (now: number) => {
    reservations.wake(now);
    return reservations.toTurn(task) !== undefined;
  };
  reservations.wake(1_000);
  for (const by of ['a', 'b', 'a']) reservations.noteSetback(task, { by, waitMs: 5_000 });
  expect([65_999, 66_000].map(isReservedAt)).toEqual([true, false]);
  reservations.noteSetback(task, { by: 'b' });
  expect([185_999, 186_000].map(isReservedAt)).toEqual([true, false]);
});
