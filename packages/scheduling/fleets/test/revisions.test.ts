import { expect, test } from '@jest/globals';
import {
  type FleetRecord,
  type FleetRevision,
  type FleetSpec,
  type FleetState,
  findRevision,
  findRollbackTarget,
  withAutomaticRollback,
  withRevision,
} from '@reeve/fleets';

/** Each word is a revision: a letter applies that release, and a number is an automatic rollback to that revision. */
function recordOf(history: string): FleetRecord {
  let record: FleetRecord | undefined;
  for (const word of history.split(' ')) {
    const good = record && (findRevision(record, Number(word)) as FleetRevision | undefined);
    const spec = { release: word, labels: {}, env: {}, secrets: {} } as unknown as FleetSpec;
    record =
      record && good
        ? withAutomaticRollback(record, good, { state: {}, at: 0 })
        : withRevision(record, { spec, at: 0, author: 'ada' });
  }
  return record as FleetRecord;
}

test.each<[string, FleetState, number | undefined]>([
  ['a b b', {}, 1],
  ['a b 1', {}, undefined],
  ['a b c 2', {}, 1],
  ['a b c c 2 d 5 b', {}, 1],
  ['a b 1 c', {}, 3],
  ['a b 1 b c', {}, 4],
  ['a b c', { good: 1, failed: { revision: 3, reason: 'crashed' } }, 1],
])('findRollbackTarget() of the revisions "%s" with the state %j is %s', (history, state, revision) => {
  expect(findRollbackTarget(recordOf(history), state)?.revision).toBe(revision);
});

test('withRevision() records the failure of the revision that it replaces', () => {
  const before = recordOf('a b');
  const failed = { revision: 2, reason: 'exited\nlog' };
  const { revisions } = withAutomaticRollback(before, before.revisions[0] as FleetRevision, {
    state: { failed },
    at: 0,
  });
  expect(revisions.map(({ failure }) => failure)).toEqual([undefined, failed.reason, undefined]);
});
