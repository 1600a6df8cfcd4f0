import { expect, test } from '@jest/globals';
import type { Overview, QueueSummary } from '@reeve/console/answers';
import { diffOverviews, longestFirst, withChanges } from '@reeve/console/overview-changes';
import * as fc from 'fast-check';

const count = fc.nat(3);
const queue = fc.record({ queue: fc.constantFrom('a', 'b', 'c', 'd'), waiting: count, running: count, limit: count });
const queues = fc
  .uniqueArray(queue, { selector: ({ queue: name }) => name })
  .map((all) => (all as unknown as QueueSummary[]).sort(longestFirst));
const overview = fc
  .record(
    { at: count, masters: count, tasks: fc.record({ waiting: count }), queues, away: fc.record({ since: count }) },
    { requiredKeys: ['at', 'masters', 'tasks', 'queues'] },
  )
  .map((all) => all as unknown as Overview);

test('withChanges() restores the overview that diffOverviews() compared', async () => {
  await fc.assert(
    fc.property(overview, overview, (before, after) => {
      const changes = diffOverviews(before, after);
      expect(changes === undefined ? { ...before, at: after.at } : withChanges(before, changes)).toEqual(after);
    }),
  );
});

test('diffOverviews() includes only the changed queue among a thousand', () => {
  const many = Array.from({ length: 1_000 }, (_, at) => ({ queue: `q${at}`, waiting: 1_000 - at, running: 0 }));
  const before = { at: 1, masters: 1, queues: many } as unknown as Overview;
  const busy = { ...many[7], running: 1 } as QueueSummary;
  const after = { ...before, at: 2, queues: before.queues.with(7, busy) };
  expect(diffOverviews(before, after)).toEqual({ at: 2, changed: {}, gone: [], queues: [busy], goneQueues: [] });
  expect(diffOverviews(before, { ...before, at: 2 })).toBeUndefined();
});
