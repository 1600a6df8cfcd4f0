import { describe, expect, test } from '@jest/globals';
import { Span } from '@reeve/wire';
import * as fc from 'fast-check';
import { openList } from '../src/access/access-list.ts';
import { addChild } from '../src/store/paths.ts';
import { ROOT, type ZnodeId, ZnodeStore } from '../src/store/znode-store.ts';

const MEBIBYTE = 1024 * 1024;
const born = { data: null, acl: openList, lifetime: 'persistent', czxid: 1, ctimeMs: 1 } as const;

/** A store, and the data that each of its znodes must have. */
class CheckedStore {
  readonly store = new ZnodeStore();
  readonly expected = new Map<ZnodeId, Buffer>();
  #count = 0;

  constructor() {
    this.store.addOrphan('', born);
  }

  fill(bytes: number, length: number): void {
    for (let added = 0; added < bytes; added += length) {
      const data = this.#nextData(length);
      this.expected.set(addChild(this.store, ROOT, `/n${this.#count}`, { ...born, data: Span.of(data) }), data);
    }
  }

  replaceFirst(length: number): void {
    const [id] = this.expected.keys();
    if (id === undefined) return;
    const data = this.#nextData(length);
    this.store.replaceData(id, Span.of(data));
    this.expected.set(id, data);
  }

  keepEvery(nth: number): void {
    for (const [at, id] of [...this.expected.keys()].entries()) {
      if ((at + 1) % nth === 0) continue;
      this.store.remove(id);
      this.expected.delete(id);
    }
  }

  findDamaged(): readonly ZnodeId[] {
    return [...this.expected].flatMap(([id, data]) => (this.store.data(id) === data.toString('latin1') ? [] : [id]));
  }

  #nextData(length: number): Buffer {
    this.#count += 1;
    return Buffer.alloc(length, `${this.#count},`);
  }
}

describe('evacuation', () => {
  test('frees pages that a few survivors occupy, so that values of other sizes reuse the memory', () => {
    const checked = new CheckedStore();
    const { store } = checked;
    for (const length of [30_000, 5000, 50_000, 12_000]) {
      checked.fill(8 * MEBIBYTE, length);
      checked.keepEvery(20);
      store.heap.beginEvacuation();
      store.evacuate();
      expect(store.heap.pagedBytes).toBeLessThanOrEqual(3 * MEBIBYTE);
    }
    expect(checked.findDamaged()).toEqual([]);
  });

  test('keeps all data when writes interleave with it', async () => {
    const step = fc.record({
      do: fc.constantFrom('fill', 'fill', 'thin', 'replace', 'begin', 'move'),
      length: fc.integer({ min: 4000, max: 70_000 }),
    });
    await fc.assert(
      fc.property(fc.array(step, { minLength: 10, maxLength: 30 }), (steps) => {
        const checked = new CheckedStore();
        const { store } = checked;
        const empty = store.footprint(ROOT);
        for (const { do: action, length } of steps) {
          if (action === 'fill') checked.fill(MEBIBYTE, length);
          else if (action === 'thin') checked.keepEvery(2 + (length % 5));
          else if (action === 'replace') checked.replaceFirst(length);
          else if (action === 'begin') store.heap.beginEvacuation();
          else store.evacuate();
        }
        expect(checked.findDamaged()).toEqual([]);
        checked.keepEvery(Number.POSITIVE_INFINITY);
        expect(store.footprint(ROOT)).toBe(empty);
      }),
      { numRuns: 25 },
    );
  });
});
