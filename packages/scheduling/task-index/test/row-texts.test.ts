import { describe, expect, test } from '@jest/globals';
import * as fc from 'fast-check';
import { RowTexts } from '../src/columns/row-texts.ts';
import { CHUNK_BYTES, TEXT_BYTES_MAX } from '../src/columns/text-chunk.ts';

const ROWS = 40;
const PARTS = ['a', 'b', 'ab', 'ba', 'ä', '\u0000'];

/** Returns the rows that match a search. */
function found(texts: RowTexts, part: string, rows = ROWS): readonly number[] {
  return [...texts.having([part])(Uint32Array.from({ length: rows }, (_, row) => row))];
}

describe('RowTexts', () => {
  const deed = fc.oneof(
    fc.record({ row: fc.nat(ROWS - 1), text: fc.stringMatching(/^[abä]{0,6}$/) }),
    fc.record({ gone: fc.nat(ROWS - 1) }),
    fc.record({ looksFor: fc.constantFrom(...PARTS) }),
    fc.constant('renumbered' as const),
  );

  test('matches a naive list under random adds and removes', async () => {
    await fc.assert(
      fc.property(fc.array(deed, { maxLength: 100 }), (deeds) => {
        const texts = new RowTexts(CHUNK_BYTES);
        let list = new Map<number, string>();
        const expected = (part: string) => [...list.keys()].filter((row) => list.get(row)?.includes(part));
        for (const one of deeds) {
          if (one === 'renumbered') {
            const kept = [...list.keys()].sort((a, b) => b - a);
            texts.renumber(Uint32Array.from(kept));
            list = new Map(kept.map((row, number) => [number, list.get(row) as string]));
          } else if ('looksFor' in one) texts.having([one.looksFor]);
          else if ('gone' in one) {
            texts.remove(one.gone);
            list.delete(one.gone);
          } else {
            texts.add(one.row, one.text, 1);
            if (one.text !== '' && !list.has(one.row)) list.set(one.row, one.text);
          }
        }
        for (const part of PARTS) expect(found(texts, part)).toEqual(expected(part).sort((a, b) => a - b));
        for (let row = 0; row < ROWS; row += 1) expect(texts.at(row)).toBe(list.get(row));
      }),
    );
  });

  test('finds sparse and adjacent matches among thousands of short and long texts', async () => {
    const text = fc.record({
      gap: fc.oneof(fc.nat(8), fc.nat(1_500)),
      end: fc.constantFrom('', '', '', '', 'ab', 'ba'),
    });
    await fc.assert(
      fc.property(fc.array(text, { minLength: 1_000, maxLength: 2_000 }), (made) => {
        const texts = new RowTexts(CHUNK_BYTES);
        const all = made.map(({ gap, end }) => `${'a'.repeat(gap)}${end}`);
        for (const [row, one] of all.entries()) texts.add(row, one, 1);
        const rows = [...all.keys()];
        for (const parts of [['b'], ['aab'], ['ba', 'ab'], ['\u0000'], ['\u0001a']]) {
          const expected = rows.filter((row) => parts.some((part) => all[row]?.includes(part)));
          expect([...texts.having(parts)(Uint32Array.from(rows))]).toEqual(expected);
        }
      }),
      { numRuns: 2, endOnFailure: true },
    );
  });

  const large = (text: string) => text.padEnd(TEXT_BYTES_MAX, '.');

  test('evicts the oldest texts when full, and reports from when it is complete', () => {
    const texts = new RowTexts(2 * CHUNK_BYTES);
    const rows = 200;
    for (let row = 0; row < rows; row += 1) texts.add(row, large(`task ${row}.`), 1_000 + row);
    const last = texts.missingUntil - 1_000;
    expect(last).toBeGreaterThan(0);
    expect(found(texts, 'task', rows)).toEqual(Array.from({ length: rows - last - 1 }, (_, at) => last + 1 + at));
    expect([texts.at(last), texts.at(last + 1)?.slice(0, 9)]).toEqual([undefined, `task ${last + 1}.`.slice(0, 9)]);
  });

  test('stops storing when filled from newest to oldest', () => {
    const texts = new RowTexts(2 * CHUNK_BYTES);
    const rows = 200;
    for (let row = 0; row < rows; row += 1) texts.add(row, large('task'), 1_000 - row);
    const kept = found(texts, 'task', rows);
    expect(kept).toEqual(Array.from({ length: 1_000 - texts.missingUntil }, (_, row) => row));
    texts.add(rows, large('task'), 2_000);
    expect(found(texts, 'task', rows + 1).at(-1)).toBe(rows);
  });

  test('keeps texts intact when compaction moves them by less than their length', () => {
    const texts = new RowTexts(CHUNK_BYTES);
    const all = ['a', 'a text that is longer than the gap', 'and the one behind it'];
    for (const [row, text] of all.entries()) texts.add(row, text, 1);
    texts.remove(0);
    texts.renumber(Uint32Array.of(2, 1));
    expect([texts.at(0), texts.at(1), texts.at(2)]).toEqual([all[2], all[1], undefined]);
  });

  test('reuses the space of removed texts', () => {
    const texts = new RowTexts(2 * CHUNK_BYTES);
    for (let row = 0; row < 1_000; row += 1) {
      texts.add(row, large('task'), 1_000 + row);
      if (row >= 10) texts.remove(row - 10);
    }
    expect(texts.missingUntil).toBe(0);
    expect(found(texts, 'task', 1_000)).toHaveLength(10);
  });
});
