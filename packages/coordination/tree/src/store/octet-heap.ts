import { invariant } from '@reeve/base';
import { uncountedBytes } from './uncounted-bytes.ts';

/** A block's offset in units of eight bytes. Negative for a block with its own buffer; 0 means no block. */
export type Address = number;

const UNIT_SHIFT = 3;
const PAGE_SHIFT = 20;
const PAGE_BYTES = 1 << PAGE_SHIFT;
const PAGE_UNITS_SHIFT = PAGE_SHIFT - UNIT_SHIFT;
const PAGE_UNITS_MASK = (1 << PAGE_UNITS_SHIFT) - 1;
/** A 31-bit address covers 16 GiB. */
const PAGES_MAX = 1 << (31 - PAGE_UNITS_SHIFT);
const PAGES_SPARE = 1024;
/** Up to this size, every unit count is its own size class. Above it, there are eight classes per power of two. */
const EXACT_UNITS_MAX = 128;
/** Larger blocks get their own buffer. */
const PAGED_UNITS_MAX = 8192;

/**
 * An off-heap block allocator. A million small values cost the garbage collector nothing and have little overhead. A
 * freed block is reused within its size class. Pages are never freed.
 */
export class OctetHeap {
  readonly #pages: Buffer[] = [];
  /** The pages as 32-bit words, for the free list links. */
  readonly #words: Int32Array[] = [];
  /** The pages as views, for copying. */
  readonly #views: DataView[] = [];
  /** The free list head of each size class, indexed by units. */
  readonly #free = new Int32Array(PAGED_UNITS_MAX + 1);
  readonly #large: (Buffer | undefined)[] = [undefined];
  readonly #freeLarge: number[] = [];
  /** The start and size of the unused tail of the last page. */
  #fresh: Address = 0;
  #freshUnits = 0;

  /** Whether only the reserve is left, which is enough for the outstanding writes. */
  get isNearlyFull(): boolean {
    return this.#pages.length > PAGES_MAX - PAGES_SPARE;
  }

  /** Allocates an uninitialized block of at least `length` bytes. */
  allocate(length: number): Address {
    const units = sizeClass(length);
    if (units > PAGED_UNITS_MAX) return this.#allocateLarge(length);
    const free = this.#free[units] as number;
    if (free === 0) return this.#carve(units);
    this.#free[units] = this.#pageWords(free)[wordIndex(free)] as number;
    return free;
  }

  /** Frees a block that was allocated for `length` bytes. */
  release(address: Address, length: number): void {
    if (address < 0) {
      this.#large[-address] = undefined;
      this.#freeLarge.push(-address);
    } else if (address > 0) {
      this.#pushFree(address, sizeClass(length));
    }
  }

  /** Returns the buffer that contains a block. */
  bytes(address: Address): Buffer {
    return (address < 0 ? this.#large[-address] : this.#pages[address >>> PAGE_UNITS_SHIFT]) as Buffer;
  }

  /** Like `bytes`, as a DataView. */
  view(address: Address): DataView {
    if (address >= 0) return this.#views[address >>> PAGE_UNITS_SHIFT] as DataView;
    const { buffer, byteOffset, length } = this.bytes(address);
    return new DataView(buffer, byteOffset, length);
  }

  /** Returns a block's offset in its buffer. */
  offset(address: Address): number {
    return address < 0 ? 0 : (address & PAGE_UNITS_MASK) << UNIT_SHIFT;
  }

  /** Whether two lengths share a size class, so that a value can be overwritten in place. */
  sameClass(length: number, other: number): boolean {
    return sizeClass(length) === sizeClass(other) && sizeClass(length) <= PAGED_UNITS_MAX;
  }

  #allocateLarge(length: number): Address {
    const index = this.#freeLarge.pop() ?? this.#large.length;
    this.#large[index] = Buffer.allocUnsafe(length);
    return -index;
  }

  #carve(units: number): Address {
    if (units > this.#freshUnits) this.#addPage();
    const address = this.#fresh;
    this.#fresh += units;
    this.#freshUnits -= units;
    return address;
  }

  #addPage(): void {
    // The tail of the last page is too short for this block, but can serve smaller ones.
    while (this.#freshUnits > 0) {
      const units = Math.min(this.#freshUnits, EXACT_UNITS_MAX);
      this.#pushFree(this.#fresh, units);
      this.#fresh += units;
      this.#freshUnits -= units;
    }
    const page = Buffer.from(uncountedBytes(PAGE_BYTES));
    invariant(this.#pages.length < PAGES_MAX, 'small values take less than 16 GiB');
    this.#fresh = this.#pages.length << PAGE_UNITS_SHIFT;
    this.#freshUnits = 1 << PAGE_UNITS_SHIFT;
    this.#pages.push(page);
    this.#words.push(new Int32Array(page.buffer, page.byteOffset, PAGE_BYTES >>> 2));
    this.#views.push(new DataView(page.buffer, page.byteOffset, PAGE_BYTES));
    if (this.#fresh > 0) return;
    // Address 0 means no block.
    this.#fresh = 1;
    this.#freshUnits -= 1;
  }

  #pushFree(address: Address, units: number): void {
    this.#pageWords(address)[wordIndex(address)] = this.#free[units] as number;
    this.#free[units] = address;
  }

  #pageWords(address: Address): Int32Array {
    return this.#words[address >>> PAGE_UNITS_SHIFT] as Int32Array;
  }
}

function wordIndex(address: Address): number {
  return (address & PAGE_UNITS_MASK) << 1;
}

/** The units of the blocks that a value of this length gets. */
function sizeClass(length: number): number {
  const units = (length + 7) >>> UNIT_SHIFT;
  if (units <= EXACT_UNITS_MAX) return units === 0 ? 1 : units;
  const step = 1 << (28 - Math.clz32(units - 1));
  return Math.ceil(units / step) * step;
}
