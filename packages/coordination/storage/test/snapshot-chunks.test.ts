import { describe, expect, test } from '@jest/globals';
import { type SnapshotSource, snapshotChunks } from '../src/snapshot-chunks.ts';

const SLICE_BYTES = 64 * 1024;

/** A source that counts the slices that it has produced. */
function source(count: number): SnapshotSource & { made: number } {
  const made = {
    zxid: 1,
    made: 0,
    lastZxidSeen: () => 1,
    get slices() {
      return slices();
    },
  };
  function* slices() {
    for (; made.made < count; made.made += 1) yield Buffer.alloc(SLICE_BYTES, made.made);
  }
  return made;
}

const never = new AbortController().signal;

describe('snapshot chunks', () => {
  test.each(['foreground', 'background'] as const)('at pace %s contain every slice once, in order', async (pace) => {
    const firsts: number[] = [];
    for await (const { slices } of snapshotChunks(source(200), { pace, signal: never })) {
      for (const slice of slices) {
        expect(slice.length).toBe(SLICE_BYTES);
        firsts.push(slice[0] as number);
      }
    }
    expect(firsts).toEqual(Array.from({ length: 200 }, (_, i) => i));
  });

  test('contain their slices in file format', async () => {
    for await (const { bytes, slices } of snapshotChunks(source(20), { pace: 'foreground', signal: never })) {
      expect(bytes.length).toBe(slices.length * (8 + SLICE_BYTES));
      expect(bytes.readUInt32BE(0)).toBe(SLICE_BYTES);
    }
  });

  test('are produced lazily, and yield to the event loop in between', async () => {
    const made = source(100_000);
    const portions = snapshotChunks(made, { pace: 'background', signal: never });
    await portions.next();
    const before = made.made;
    let turns = 0;
    const counting = setInterval(() => (turns += 1), 0);
    for (let i = 0; i < 3; i += 1) await portions.next();
    clearInterval(counting);
    await portions.return(undefined);
    expect(before).toBeLessThan(100);
    expect(turns).toBeGreaterThanOrEqual(3);
  });

  test.each(['foreground', 'background'] as const)('at pace %s stop when aborted', async (pace) => {
    const calledOff = new AbortController();
    const portions = snapshotChunks(source(100_000), { pace, signal: calledOff.signal });
    await portions.next();
    calledOff.abort();
    await expect(portions.next()).rejects.toMatchObject({ name: 'AbortError' });
  });
});
