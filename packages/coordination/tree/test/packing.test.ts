import { describe, expect, test } from '@jest/globals';
import { Span, Writer } from '@reeve/wire';
import * as fc from 'fast-check';
import { type AccessList, openList, readOnlyList } from '../src/access/access-list.ts';
import { type ByteRange, Dictionary } from '../src/store/dictionary.ts';
import { mixBytes } from '../src/store/hashing.ts';
import { blockBytes } from '../src/store/octet-heap.ts';
import { Packer } from '../src/store/packer.ts';
import { addChild } from '../src/store/paths.ts';
import { ROOT, ZNODE_OVERHEAD_BYTES, type ZnodeId, ZnodeStore } from '../src/store/znode-store.ts';
import { copyOf, create, Workbench } from './requests.ts';

const born = { data: null, acl: openList, lifetime: 'persistent', czxid: 1, ctimeMs: 1 } as const;

function toRange(bytes: Uint8Array): ByteRange {
  return { view: new DataView(bytes.buffer, bytes.byteOffset, bytes.length), start: 0, end: bytes.length };
}

function seededBytes(seed: number, length: number): Buffer {
  const bytes = Buffer.alloc(length);
  for (let at = 0, state = seed | 1; at < length; at += 1) {
    state = Math.imul(state ^ (state >>> 13), 0x9e3779b1) + 1;
    bytes[at] = state >>> 24;
  }
  return bytes;
}

function order(n: number): Buffer {
  const address = { street: `${n % 997} Main Street`, city: 'Springfield', country: 'US' };
  return Buffer.from(JSON.stringify({ kind: 'order.confirmation', customerId: n * 7919, currency: 'USD', address }));
}

/** Values that share pieces with each other, around the lengths at which runs end and packing starts or stops. */
const pieceLength = fc.oneof(fc.nat({ max: 80 }), fc.constantFrom(5, 6, 63, 64, 254, 255, 256, 510, 2047, 2048, 2049));
const piece = fc.oneof(
  fc.tuple(fc.nat({ max: 3 }), pieceLength).map(([seed, length]) => seededBytes(seed * 2, length)),
  fc.tuple(fc.integer(), pieceLength).map(([seed, length]) => seededBytes(seed, length)),
  fc.tuple(fc.constantFrom(0, 10, 255), pieceLength).map(([byte, length]) => Buffer.alloc(length, byte)),
);
const value = fc.array(piece, { minLength: 1, maxLength: 4 }).map((pieces) => Buffer.concat(pieces));

describe('Dictionary', () => {
  test('does not take the room behind its samples for zeros', () => {
    const dictionary = new Dictionary();
    dictionary.learn(toRange(Buffer.alloc(1)));
    expect(dictionary.pack(toRange(Buffer.alloc(10)), toRange(Buffer.alloc(100)))).toBe(12);
  });

  test('unpacks what it has packed, also after it has learned more', async () => {
    await fc.assert(
      fc.property(fc.array(fc.tuple(value, fc.boolean()), { maxLength: 20 }), (values) => {
        const dictionary = new Dictionary();
        const packed = values.map(([bytes, isSample]) => {
          if (isSample && bytes.length <= dictionary.bytesLeft) dictionary.learn(toRange(bytes));
          const target = toRange(Buffer.alloc(bytes.length * 2 + 8));
          return { bytes, stored: { ...target, end: dictionary.pack(toRange(bytes), target) } };
        });
        for (const { bytes, stored } of packed) {
          const unpacked = Buffer.alloc(bytes.length, 7);
          dictionary.unpack(stored, toRange(unpacked).view, 0);
          expect(unpacked.equals(bytes)).toBe(true);
        }
      }),
      { numRuns: 300 },
    );
  });
});

describe('Packer', () => {
  const writers = { own: openList, parent: openList };

  test('packs a value only against values with the same ACLs', () => {
    const packer = new Packer();
    const secret = toRange(seededBytes(1, 100));
    for (let n = 0; n < 200; n += 1) packer.pack(secret, writers);
    expect(packer.pack(secret, writers)?.end).toBeLessThan(10);
    expect(packer.pack(secret, { ...writers, own: readOnlyList })).toBeUndefined();
    expect(packer.pack(secret, { ...writers, parent: readOnlyList })).toBeUndefined();
  });

  test('starts a new dictionary when one is full, and frees each with its last value', () => {
    const packer = new Packer();
    const kept: { bytes: Buffer; stored: ByteRange }[] = [];
    for (let n = 0; n < 5_000; n += 1) {
      const bytes = seededBytes(n * 2, 2048);
      const packed = packer.pack(toRange(bytes), writers);
      if (packed !== undefined)
        kept.push({ bytes, stored: toRange(new Uint8Array(packed.view.buffer).slice(0, packed.end)) });
    }
    expect(packer.bytes).toBe(3 * 48 * 1024);
    for (const { bytes, stored } of kept) {
      const unpacked = Buffer.alloc(bytes.length);
      packer.unpack(stored, toRange(unpacked).view, 0);
      expect(unpacked.equals(bytes)).toBe(true);
      packer.release(stored);
    }
    expect(packer.bytes).toBe(0);
  });
});

/** A store beside the names and data that it must return. */
class ModelledStore {
  readonly store = new ZnodeStore();
  readonly model = new Map<ZnodeId, { readonly name: string; readonly data: Buffer | null }>();
  #count = 0;

  constructor() {
    this.store.addOrphan('', born);
    this.store.ensureExtension(ROOT);
  }

  /** Adds enough variants of a value for one to become a sample. */
  addMany(bytes: Buffer, nameLength: number, acl: AccessList): void {
    for (let n = 0; n < 140; n += 1) {
      const name = String(this.#count++).padStart(nameLength, 'n');
      const data = Buffer.from(bytes);
      if (data.length > 0) data[(n * 31) % data.length] = n;
      this.model.set(addChild(this.store, ROOT, `/${name}`, { ...born, acl, data: Span.of(data) }), { name, data });
    }
  }

  pick(nth: number): readonly ZnodeId[] {
    return [...this.model.keys()].filter((_, at) => at % nth === 0);
  }

  replace(id: ZnodeId, data: Buffer | null): void {
    this.store.replaceData(id, data && Span.of(data));
    this.model.set(id, { name: this.store.name(id), data });
  }

  remove(id: ZnodeId): void {
    this.store.remove(id);
    this.model.delete(id);
  }

  /** Compares each kind of read, and what members must agree on. */
  verify(): void {
    const { store } = this;
    const [read, expected] = [new Writer(), new Writer()];
    let [checksum, footprint] = [mixBytes(0, toRange(Buffer.alloc(0)).view, 0, 0), ZNODE_OVERHEAD_BYTES + 8];
    for (const [id, { name, data }] of this.model) {
      store.writeName(id, read);
      store.writeData(id, read);
      store.writeFirstLine(id, read);
      read.string(`${store.dataLength(id)} ${store.data(id)}`);
      expected.string(name);
      expected.buffer(data);
      expected.buffer(data?.includes(10) ? data.subarray(0, data.indexOf(10)) : data);
      expected.string(`${data?.length ?? -1} ${data?.latin1Slice() ?? null}`);
      const block = Buffer.concat([Buffer.from(name), data ?? Buffer.alloc(0)]);
      checksum = (checksum + mixBytes(0, toRange(block).view, 0, block.length)) | 0;
      footprint += ZNODE_OVERHEAD_BYTES + blockBytes(block.length + (name.length < 63 ? 1 : 5));
    }
    expect(read.take().equals(expected.take())).toBe(true);
    expect([store.checksum, store.matchesChecksum(), store.footprint(ROOT)]).toEqual([checksum, true, footprint]);
  }
}

describe('ZnodeStore with packed values', () => {
  test('behaves like a map, and frees all dictionaries with the values', async () => {
    const step = fc.record({
      do: fc.constantFrom('add', 'add', 'replace', 'clear', 'remove', 'protect', 'evacuate'),
      bytes: value,
      nth: fc.integer({ min: 1, max: 4 }),
      nameLength: fc.constantFrom(6, 36, 63, 256, 257),
      acl: fc.constantFrom(openList, readOnlyList),
    });
    let savedBytes = 0;
    await fc.assert(
      fc.property(fc.array(step, { minLength: 4, maxLength: 14 }), (steps) => {
        const modelled = new ModelledStore();
        const { store } = modelled;
        const empty = store.memory;
        for (const { do: action, bytes, nth, nameLength, acl } of steps) {
          if (action === 'add') modelled.addMany(bytes, nameLength, acl);
          else if (action === 'evacuate') {
            store.heap.beginEvacuation();
            store.evacuate();
          } else {
            for (const id of modelled.pick(nth)) {
              if (action === 'remove') modelled.remove(id);
              else if (action === 'protect') store.setAccessList(id, acl);
              else modelled.replace(id, action === 'clear' ? null : bytes);
            }
          }
          savedBytes = Math.max(savedBytes, store.memory.unpackedBytes - store.memory.bytes);
        }
        modelled.verify();
        for (const id of modelled.pick(1)) modelled.remove(id);
        expect(store.memory).toEqual(empty);
      }),
      { numRuns: 80 },
    );
    expect(savedBytes).toBeGreaterThan(0);
  });

  test('stores similar documents in less than half of the memory', () => {
    const { store } = new ModelledStore();
    for (let n = 0; n < 20_000; n += 1) addChild(store, ROOT, `/${n}`, { ...born, data: Span.of(order(n)) });
    expect(store.memory.bytes).toBeLessThan(store.memory.unpackedBytes / 2);
  });
});

test('Tree.memoryBytes leaves room for a copy that packs nothing', () => {
  const bench = new Workbench();
  for (let n = 0; n < 2_000; n += 1) bench.do(create(`/${n}`, { data: Buffer.alloc(1000, 'x') }));
  for (const { memoryBytes, footprint } of [bench.tree, copyOf(bench.tree)]) {
    expect(memoryBytes / footprint).toBeGreaterThan(0.47);
    expect(memoryBytes / footprint).toBeLessThanOrEqual(0.5);
  }
});
