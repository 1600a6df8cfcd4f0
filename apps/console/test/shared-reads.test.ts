import { expect, test } from '@jest/globals';
import * as fc from 'fast-check';
import { parseFreshness } from '../src/api/freshness.ts';
import { SharedReads } from '../src/cache/shared-reads.ts';

/** Returns a read that resolves to its call count. */
function counter(): () => Promise<number> {
  let reads = 0;
  return async () => {
    reads += 1;
    return reads;
  };
}

test('SharedReads reads as often for many polling clients as for one', async () => {
  await fc.assert(
    fc.property(fc.array(fc.nat(999), { minLength: 1, maxLength: 20 }), async (offsets) => {
      const [shared, read] = [new SharedReads(), counter()];
      const moments = offsets.flatMap((offset) => Array.from({ length: 60 }, (_, second) => second * 1_000 + offset));
      const responses = moments.sort((a, b) => a - b).map((now) => shared.get('task', read, now));
      expect(await responses.at(-1)).toBe(30);
    }),
  );
});

test('SharedReads rereads only the invalidated entry', async () => {
  const [shared, read] = [new SharedReads(), counter()];
  const both = () => Promise.all([shared.get('a', read, 0), shared.get('b', read, 0)]);
  expect(await both()).toEqual([1, 2]);
  shared.forget('a');
  expect(await both()).toEqual([3, 2]);
  shared.clear();
  expect(await both()).toEqual([4, 5]);
});

test('SharedReads shares a failure only within its period', async () => {
  const shared = new SharedReads();
  await expect(shared.get('a', () => Promise.reject(new RangeError('gone')), 0)).rejects.toThrow('gone');
  await expect(shared.get('a', counter(), 1_999)).rejects.toThrow('gone');
  expect(await shared.get('a', counter(), 2_000)).toBe(1);
});

test('SharedReads stops sharing above 100 entries', async () => {
  const [shared, read] = [new SharedReads(), counter()];
  for (let name = 1; name <= 101; name += 1) await shared.get(`${name}`, read, 0);
  expect([await shared.get('100', read, 0), await shared.get('101', read, 0)]).toEqual([100, 102]);
});

test.each([
  [undefined, 'now'],
  ['max-age=0', 'now'],
  ['max-age=1', 'now'],
  ['no-cache', 'now'],
  ['max-age=60, no-cache', 'now'],
  ['s-max-age=60', 'now'],
  ['max-age=2', 'recent'],
  ['no-transform, Max-Age="60"', 'recent'],
])('parseFreshness(%j) is %s', (header, freshness) => {
  expect(parseFreshness(header)).toBe(freshness);
});
