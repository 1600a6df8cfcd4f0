import { expect, test } from '@jest/globals';
import type { Journal } from '@reeve/attempts/journal/journal';
import { type JournalEntry, REPLAY_BYTES_MAX } from '@reeve/tasks';
import { JournalEntries } from '../src/journal/journal-entries.ts';
import { JournalTable } from '../src/journal/journal-table.ts';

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

test('a JournalTable spreads a burst over pages of bounded size, and a later pass finds every value', async () => {
  const entries = new JournalEntries(journal, []);
  const table = new JournalTable<number>(entries, journal, 'outcomes');
  const numbers = Array.from({ length: 5_001 }, (_, at) => at + 1);
  await Promise.all(numbers.map((order) => table.add(`child ${order}`, order)));
  expect(entries.all.map(({ value }) => Object.keys(value as object).length)).toEqual([5_000, 1]);
  expect([...new JournalTable(entries, journal, 'outcomes').values.values()]).toEqual(numbers);
});
