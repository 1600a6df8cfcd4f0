import { describe, expect, test } from '@jest/globals';
import { planRetry, readCalls } from '@reeve/run-log';
import type { JournalEntry, TaskId } from '@reeve/tasks';
import { type FormerJournal, upgradeJournal } from '../src/migration/upgrade-journal.ts';

const taskId = 'card' as TaskId;

function toStep(name: string, order: number, more: Partial<JournalEntry> = {}): JournalEntry {
  return { name, kind: 'step', state: 'succeeded', order, startedAt: order, finishedAt: order + 1, ...more };
}

const toEnd = (caught: number[]): JournalEntry => ({
  name: 'reeve:order of the end',
  kind: 'step',
  state: 'failed',
  value: { caught },
  startedAt: 9,
});

describe('upgradeJournal()', () => {
  const refunded: FormerJournal = {
    entries: [toStep('charge', 1), toStep('ship', 2, { state: 'failed' }), toStep('refund', 3), toEnd([])],
    state: 'ended',
    children: [],
  };

  test('counts a step that began at the time of a failure as following it', () => {
    const calls = readCalls(upgradeJournal(refunded));
    expect(planRetry({ taskId, kind: 'durable', calls })).toMatchObject({ inPlace: [{ name: 'refund' }] });
  });

  test('changes nothing the second time', () => {
    const entries = upgradeJournal(refunded);
    expect(upgradeJournal({ ...refunded, entries }).filter((entry, at) => entry !== entries[at])).toEqual([]);
  });

  test('keeps the failure of a child that a live task has replaced', () => {
    const failure = toStep('reeve:order of failure x', 2, { state: 'failed', value: { taskIds: [taskId] } });
    const children = [{ key: 'card', taskId, submittedAt: 0 }];
    const entries = upgradeJournal({ entries: [failure, toStep('invoice', 3)], state: 'live', children });
    const calls = readCalls(entries, [{ key: 'card', state: 'failed', began: true }]);
    expect(planRetry({ taskId, kind: 'durable', calls })).toMatchObject({ reopen: [] });
  });

  test('keeps by name what follows an outcome that a retry has deleted', () => {
    const entries = upgradeJournal({ entries: [toStep('a', 1), toStep('c', 3)], state: 'retried', children: [] });
    expect(entries.map(({ kept }) => kept)).toEqual([undefined, true]);
  });
});
