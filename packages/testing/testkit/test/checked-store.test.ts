import { describe, expect, test } from '@jest/globals';
import { CheckedStore, type Holder, Holders, leftSince } from '@reeve/testkit';

describe('CheckedStore', () => {
  test('accepts increasing fencing tokens and rejects stale ones', () => {
    const store = new CheckedStore();
    expect(store.write({ writer: 'a', fence: 5 })).toBe('written');
    expect(store.write({ writer: 'a', fence: 5 })).toBe('written');
    expect(store.write({ writer: 'b', fence: 7 })).toBe('written');
    expect(store.write({ writer: 'a', fence: 5 })).toBe('late');
    expect([store.written, store.late, store.violations]).toEqual([3, 1, []]);
  });

  test('rejects a writer that is older than a reader', () => {
    const store = new CheckedStore();
    store.read(7);
    store.read(4);
    expect([5, 8].map((fence) => store.write({ writer: 'a', fence }))).toEqual(['late', 'written']);
  });

  test('reports a token used by two writers, and an invalid token', () => {
    const store = new CheckedStore();
    for (const [writer, fence] of [
      ['a', 5],
      ['b', 5],
      ['c', Number.NaN],
    ] as const)
      store.write({ writer, fence });
    expect(store.violations).toEqual(['the fence 5 was given to a and to b', 'c writes with NaN for a fence']);
  });
});

describe('Holders', () => {
  const holder = (name: string, fence: number) => {
    const one = { name, fence, holds: true, believes: () => one.holds };
    return one satisfies Holder & { holds: boolean };
  };

  test('allows consecutive holders', () => {
    const holders = new Holders((together) => together.length <= 1);
    const first = holder('a', 1);
    holders.enter(first);
    first.holds = false;
    holders.enter(holder('b', 2));
    expect([holders.entered, holders.violations]).toEqual([2, []]);
  });

  test('reports too many concurrent holders', () => {
    const holders = new Holders((together) => together.length <= 1);
    holders.enter(holder('a', 1));
    holders.enter(holder('b', 2));
    expect(holders.violations).toEqual(['concurrent holders: a (fence 1), b (fence 2)']);
  });
});

test('leftSince() lists leftover znodes by path and counts leftover watches', () => {
  const before = { znodes: new Set(['/a']), watches: 1, watched: ['/a'] };
  const now = { znodes: new Set(['/a', '/a/b']), watches: 3, watched: ['/a', '/a/b'] };
  expect(leftSince(before, before)).toEqual([]);
  expect(leftSince(before, now)).toEqual(['the znode /a/b', '2 watches, among them on: /a/b']);
});
