import { describe, expect, test } from '@jest/globals';
import { type JournalEntry, REPLAY_BYTES_MAX } from '@reeve/tasks';
import type { Journal } from '../src/durable/journal.ts';
import { JournalEntries } from '../src/durable/journal-entries.ts';
import { OrderLog } from '../src/durable/order-log.ts';
import { listSkipped, recordSkipped } from '../src/durable/skipped-outcomes.ts';

const journal = { record: async () => {}, now: () => 0 } as unknown as Journal;
const stepOf = (name: string, value: unknown): JournalEntry => ({
  name,
  kind: 'step',
  state: 'succeeded',
  startedAt: 0,
  value,
});

test('JournalEntries counts a rewritten entry once towards the size limit', async () => {
  const large = 'x'.repeat(2 ** 20);
  const loaded = Array.from({ length: REPLAY_BYTES_MAX / large.length - 1 }, (_, at) => stepOf(`${at}`, large));
  const entries = new JournalEntries(journal, loaded);
  await expect(entries.record(stepOf('0', large))).resolves.toMatchObject({ name: '0' });
  await expect(entries.record(stepOf('new', large))).rejects.toMatchObject({ code: 'step_limit' });
});

describe('a later pass', () => {
  test('finds every number of an OrderLog, which spreads a burst over entries of bounded size', async () => {
    const entries = new JournalEntries(journal, []);
    const log = new OrderLog(entries, journal);
    const numbers = Array.from({ length: 5_001 }, (_, at) => at + 1);
    await Promise.all(numbers.map((order) => log.add(`child ${order}`, order)));
    expect(entries.all.map(({ value }) => Object.keys(value as object).length)).toEqual([5_000, 1]);
    const loaded = new OrderLog(entries, journal);
    expect(numbers.map((order) => loaded.find(`child ${order}`))).toEqual(numbers);
  });

  test('finds the skipped outcomes of all earlier passes, which are stored as ranges', async () => {
    const entries = new JournalEntries(journal, []);
    for (const numbers of [[7, 2, 4], [3]]) await recordSkipped(entries, { numbers, now: 0 });
    expect(listSkipped(entries)).toEqual([2, 3, 4, 7]);
    expect(entries.all[0]?.value).toEqual([
      [2, 4],
      [7, 7],
    ]);
  });
});
