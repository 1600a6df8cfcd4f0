import { expect, test } from '@jest/globals';
import { findCurrentReport, listOutboxProblems, mayHoldRowFrom, type OutboxState } from '../src/cluster/outboxes.ts';

const NOW = 1_000_000;
const report = { at: NOW, waiting: 0, held: 0, invalid: 0, lateAfterMs: 60_000 };
const failure = (at: number) => ({ relay: 'a', at, message: 'no table' });

test.each<[string, Omit<OutboxState, 'name'>, string[]]>([
  ['a working relay', { relay: 'a', report: { ...report, waiting: 1, oldestAt: NOW - 60_000 } }, []],
  ['no relay', { report }, ['outbox_no_relay']],
  ['a late row that a stopped relay has reported', { report: { ...report, oldestAt: 0 } }, ['outbox_no_relay']],
  ['a relay between two tries', { failure: failure(NOW - 5_000) }, ['outbox_failing']],
  ['a failed relay that is gone', { failure: failure(0) }, ['outbox_no_relay']],
  [
    'old and invalid rows',
    { relay: 'a', report: { ...report, oldestAt: 0, invalid: 1 } },
    ['outbox_late', 'outbox_invalid_rows'],
  ],
])('listOutboxProblems() judges %s', (_, state, codes) => {
  expect(listOutboxProblems({ name: 'shop', ...state }, NOW).map(({ code }) => code)).toEqual(codes);
});

test('findCurrentReport() drops a report that no relay keeps up to date', () => {
  const states = [{ relay: 'a' }, { failure: failure(NOW) }, { relay: 'a', failure: failure(NOW + 1) }, {}];
  const found = states.map((state) => findCurrentReport({ name: 'shop', report, ...state }, NOW + 2));
  expect(found).toEqual([report, report, undefined, undefined]);
});

test('mayHoldRowFrom() is false only after a later report without an older row', () => {
  const reports = [undefined, { ...report, at: 5 }, { ...report, oldestAt: 5 }, report];
  expect(reports.map((one) => mayHoldRowFrom({ name: 'shop', report: one }, 10))).toEqual([true, true, true, false]);
});
