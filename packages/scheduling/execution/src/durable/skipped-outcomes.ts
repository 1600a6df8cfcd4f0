/** Remembers the recorded outcomes that a pass has waited for and never reached, so that no later pass waits for them again. */
import { ORDER_PREFIX } from '@reeve/tasks/journal';
import type { JournalEntries } from './journal-entries.ts';

const NAME = `${ORDER_PREFIX}of skipped outcomes`;
/** Keeps the entry well below the size limit. */
const RANGES_MAX = 5_000;

type Range = [first: number, last: number];

export function listSkipped(entries: JournalEntries): readonly number[] {
  const ranges = (entries.find(NAME)?.value ?? []) as readonly Range[];
  return ranges.flatMap(([first, last]) => Array.from({ length: last - first + 1 }, (_, at) => first + at));
}

export async function recordSkipped(
  entries: JournalEntries,
  { numbers, now }: { readonly numbers: readonly number[]; readonly now: number },
): Promise<void> {
  const ranges: Range[] = [];
  for (const number of [...listSkipped(entries), ...numbers].sort((a, b) => a - b)) {
    const range = ranges.at(-1);
    // The position of a loose outcome is a fraction, and has a range of its own.
    if (range !== undefined && (number === range[1] || number === range[1] + 1)) range[1] = number;
    else ranges.push([number, number]);
  }
  await entries.record({
    name: NAME,
    kind: 'step',
    state: 'succeeded',
    value: ranges.slice(0, RANGES_MAX),
    startedAt: now,
  });
}
