import { uncountedBytes } from './uncounted-bytes.ts';

/** A record's id; 0 means none. Ids of freed records are reused. */
export type RecordId = number;

const PAGE_RECORDS_SHIFT = 14;
const PAGE_RECORDS = 1 << PAGE_RECORDS_SHIFT;
const PAGE_RECORDS_MASK = PAGE_RECORDS - 1;

/**
 * Off-heap records of a fixed number of 32-bit words. They are stored in pages, so neither garbage collection nor
 * growth causes a pause. An aligned pair of words may hold a double.
 */
export class Records {
  readonly #words: number;
  readonly #ints: Int32Array[] = [];
  readonly #doubles: Float64Array[] = [];
  #free: RecordId = 0;
  #next: RecordId = 1;
  #size = 0;

  /** @param words an even number */
  constructor(words: number) {
    this.#words = words;
  }

  /** An exclusive upper bound on all ids ever allocated. */
  get end(): RecordId {
    return this.#next;
  }

  /** The number of records in use. */
  get size(): number {
    return this.#size;
  }

  /** The memory of the records in use. */
  get bytes(): number {
    return this.#size * this.#words * Int32Array.BYTES_PER_ELEMENT;
  }

  /** Allocates a zeroed record. */
  allocate(): RecordId {
    this.#size += 1;
    const free = this.#free;
    if (free === 0) return this.#fresh();
    this.#free = this.int(free, 0);
    const page = this.#ints[free >>> PAGE_RECORDS_SHIFT] as Int32Array;
    const start = (free & PAGE_RECORDS_MASK) * this.#words;
    page.fill(0, start, start + this.#words);
    return free;
  }

  release(id: RecordId): void {
    this.#size -= 1;
    this.setInt(id, 0, this.#free);
    this.#free = id;
  }

  int(id: RecordId, word: number): number {
    const page = this.#ints[id >>> PAGE_RECORDS_SHIFT] as Int32Array;
    return page[(id & PAGE_RECORDS_MASK) * this.#words + word] as number;
  }

  setInt(id: RecordId, word: number, value: number): void {
    const page = this.#ints[id >>> PAGE_RECORDS_SHIFT] as Int32Array;
    page[(id & PAGE_RECORDS_MASK) * this.#words + word] = value;
  }

  /** @param pair the index of the first word, divided by two */
  double(id: RecordId, pair: number): number {
    const page = this.#doubles[id >>> PAGE_RECORDS_SHIFT] as Float64Array;
    return page[(((id & PAGE_RECORDS_MASK) * this.#words) >>> 1) + pair] as number;
  }

  setDouble(id: RecordId, pair: number, value: number): void {
    const page = this.#doubles[id >>> PAGE_RECORDS_SHIFT] as Float64Array;
    page[(((id & PAGE_RECORDS_MASK) * this.#words) >>> 1) + pair] = value;
  }

  #fresh(): RecordId {
    const id = this.#next;
    this.#next += 1;
    if (id >>> PAGE_RECORDS_SHIFT === this.#ints.length) {
      const page = uncountedBytes(PAGE_RECORDS * this.#words * 4);
      this.#ints.push(new Int32Array(page));
      this.#doubles.push(new Float64Array(page));
    }
    return id;
  }
}
