import { describe, expect, test } from '@jest/globals';
import { JOURNAL_ENTRIES_MAX } from '@reeve/tasks/journal';
import { FiredTimers, type TimerKind } from '../src/durable/fired-timers.ts';
import type { Journal } from '../src/durable/journal.ts';
import { JournalEntries } from '../src/durable/journal-entries.ts';

const KIND = { origin: 1, delayMs: 3_000 };

/** Each pass lists the positions at which timers of `KIND` fire. Returns the pass after them. */
async function after(...passes: readonly (readonly (number | undefined)[])[]): Promise<FiredTimers> {
  const entries = new JournalEntries({ record: async () => {} } as unknown as Journal, []);
  for (const positions of passes) {
    const fired = new FiredTimers(entries);
    for (const position of positions) fired.add(KIND, position);
    await fired.record(0);
  }
  return new FiredTimers(entries);
}

function countExpected(fired: FiredTimers, order: number, kind: TimerKind = KIND): number {
  return fired.selectExpected([{ ...kind }, { ...kind }, { ...kind }], order).length;
}

describe('FiredTimers', () => {
  test('expects a timer only before the outcomes that came after it', async () => {
    const fired = await after([2, 5]);
    expect([2, 3, 5, 6].map((order) => countExpected(fired, order))).toEqual([0, 1, 1, 2]);
  });

  test('expects the oldest timers of a kind, and none of another kind', async () => {
    const fired = await after([2]);
    const [first, second] = [{ ...KIND }, { ...KIND }];
    expect(fired.selectExpected([first, second], 9)[0]).toBe(first);
    expect(countExpected(fired, 9, { ...KIND, origin: 2 })).toBe(0);
    expect(countExpected(fired, 9, { ...KIND, delayMs: 3_001 })).toBe(0);
  });

  test('counts off the timers that have fired again, and has nothing to record for them', async () => {
    const fired = await after([undefined, 2]);
    fired.add(KIND, undefined);
    expect(countExpected(fired, 9)).toBe(1);
    fired.add(KIND, 2);
    expect([countExpected(fired, 9), fired.hasChanged]).toEqual([0, false]);
  });

  test.each([
    ['later', [7], [0, 0, 2]],
    ['earlier', [1], [1, 1, 2]],
  ])('follows a pass in which a timer has fired %s', async (_, positions, expected) => {
    const fired = await after([3, 5], positions);
    expect([2, 4, 8].map((order) => countExpected(fired, order))).toEqual(expected);
  });

  test('stops recording at its limit', async () => {
    const fired = await after(Array.from({ length: JOURNAL_ENTRIES_MAX }, (_, position) => position));
    fired.add({ ...KIND, origin: 2 }, 2);
    expect(fired.hasChanged).toBe(false);
  });
});
