import { expect, test } from '@jest/globals';
import { TABLES } from '@reeve/run-log';
import type { BlobClient } from '@reeve/task-store';
import type { TaskId } from '@reeve/tasks';
import { JournalValues } from '../src/values/journal-values.ts';

test('admit() refuses results beyond the inline size, of which the summaries of failed children take nothing', () => {
  const values = new JournalValues({} as BlobClient, 'parent' as TaskId);
  const value = 'x'.repeat(200_000);
  const fill = (prefix: string, count: number) => {
    for (let index = 0; index < count; index += 1)
      values.admit({ name: prefix + index, kind: 'step', state: 'failed', value, startedAt: 0 });
  };
  fill(TABLES.summaries, 30);
  fill('first ', 40);
  expect(() => fill('second ', 2)).toThrow(/inline bytes/);
});
