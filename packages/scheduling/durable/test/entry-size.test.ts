import { expect, jest, test } from '@jest/globals';
import { measureJson } from '@reeve/base';
import { APPLICATION_VALUES } from '@reeve/base/values';
import type { JournalEntry } from '@reeve/tasks';
import { toStoredResult } from '../src/calls/arguments.ts';
import { measureEntry } from '../src/journal/entry-size.ts';

test('measureEntry() returns the exact size without serializing a large step result again', () => {
  const value = toStoredResult('a', { text: 'é'.repeat(300_000) }, APPLICATION_VALUES) as object;
  const entry = { name: 'a', value } as JournalEntry;
  const bytes = measureJson(entry);
  const toJSON = jest.fn();
  Object.assign(value, { toJSON });
  expect([measureEntry(entry), toJSON.mock.calls]).toEqual([bytes, []]);
});
