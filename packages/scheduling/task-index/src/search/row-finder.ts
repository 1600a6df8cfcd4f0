import { WORDS } from '../columns/id-words.ts';

const SIZE_MIN = 4_096;

/** Maps ids to rows with open addressing. A `Map` of a million strings would take 100 MB. */
export class RowFinder {
  /** Row + 1, or 0 for an empty slot. */
  #table = new Int32Array(SIZE_MIN);
  #used = 0;

  /** Returns the row with the id at `words[at]`, or a negative number. */
  find(ids: Uint32Array, words: Uint32Array, at: number): number {
    const mask = this.#table.length - 1;
    for (let slot = hashId(words, at) & mask; ; slot = (slot + 1) & mask) {
      const row = (this.#table[slot] as number) - 1;
      if (row < 0 || isSame(ids, row * WORDS, words, at)) return row;
    }
  }

  /** Adds a row that is not in the table. */
  add(ids: Uint32Array, row: number): void {
    if (this.#used * 2 >= this.#table.length) this.rebuild(ids, row);
    this.#put(ids, row);
  }

  /** Rebuilds the table from the rows below `count`. */
  rebuild(ids: Uint32Array, count: number): void {
    let size = SIZE_MIN;
    while (size < count * 3) size *= 2;
    this.#table = size === this.#table.length ? this.#table.fill(0) : new Int32Array(size);
    this.#used = 0;
    for (let row = 0; row < count; row += 1) this.#put(ids, row);
  }

  #put(ids: Uint32Array, row: number): void {
    const mask = this.#table.length - 1;
    let slot = hashId(ids, row * WORDS) & mask;
    while (this.#table[slot] !== 0) slot = (slot + 1) & mask;
    this.#table[slot] = row + 1;
    this.#used += 1;
  }
}

/** Hashes the end of an id, which is random. */
function hashId(words: Uint32Array, at: number): number {
  return ((words[at + 3] as number) ^ Math.imul(words[at + 2] as number, 0x9e3779b1)) >>> 0;
}

function isSame(a: Uint32Array, atA: number, b: Uint32Array, atB: number): boolean {
  for (let i = WORDS - 1; i >= 0; i -= 1) if (a[atA + i] !== b[atB + i]) return false;
  return true;
}
