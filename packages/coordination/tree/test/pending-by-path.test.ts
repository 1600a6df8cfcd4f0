import { describe, expect, test } from '@jest/globals';
import { NO_SESSION } from '@reeve/wire';
import * as fc from 'fast-check';
import { openList } from '../src/access/access-list.ts';
import { PendingByPath } from '../src/pending-by-path.ts';
import { PendingZnode } from '../src/pending-znode.ts';

const born = { acl: openList, lifetime: 'persistent', owner: NO_SESSION } as const;

describe('PendingByPath', () => {
  test('behaves like a Map', async () => {
    const step = fc.record({ kind: fc.constantFrom('add', 'add', 'remove'), number: fc.nat({ max: 400 }) });
    await fc.assert(
      fc.property(fc.array(step, { minLength: 300, maxLength: 1000 }), (steps) => {
        const pending = new PendingByPath();
        const expected = new Map<string, PendingZnode>();
        for (const { kind, number } of steps) {
          const path = `/a/${number}`;
          const known = expected.get(path);
          expect(pending.get(path)).toBe(known);
          if (kind === 'add' && known === undefined) {
            const znode = new PendingZnode(path, born);
            pending.add(znode, path);
            expected.set(path, znode);
          } else if (kind === 'remove' && known !== undefined) {
            expect(pending.remove(known)).toBe(true);
            expect(pending.remove(known)).toBe(false);
            expected.delete(path);
          }
          expect(pending.size).toBe(expected.size);
        }
        for (const [path, znode] of expected) expect(pending.get(path)).toBe(znode);
      }),
      { numRuns: 20 },
    );
  });

  test('is empty and usable after very many adds and removes', () => {
    const pending = new PendingByPath();
    const znodes = Array.from({ length: 100_000 }, (_, i) => new PendingZnode(`/${i}`, born));
    for (const znode of znodes) pending.add(znode, znode.key as string);
    for (const znode of znodes) pending.remove(znode);
    expect(pending.size).toBe(0);
    expect(pending.get('/1')).toBeUndefined();
    pending.add(znodes[1] as PendingZnode, '/1');
    expect(pending.get('/1')).toBe(znodes[1]);
  });
});
