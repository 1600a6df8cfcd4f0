import { FINGERPRINT_WORDS } from '@reeve/base/fingerprint';
import { hashIdWords, ID_WORDS } from './id-words.ts';

/** The position of each field in a row of 32-bit words. The id comes first. */
export const ROW = {
  fingerprint: ID_WORDS,
  /** Seconds since the epoch, unsigned and rounded down. */
  dueAtS: ID_WORDS + FINGERPRINT_WORDS,
  /** The number of the queue in the lower half. In memory, the upper half has the tag of the page that stores the row. */
  queueAndPage: ID_WORDS + FINGERPRINT_WORDS + 1,
} as const;

export const ROW_WORDS = ROW.queueAndPage + 1;

/** A slot has the position of a row in its lower bits, which limits the size of a table, and the top of the row's hash above. */
const POSITION_BITS = 17;
const POSITION_MASK = 2 ** POSITION_BITS - 1;
/** The fingerprints of a table must also fit into one request of 1 MB. */
export const ROWS_MAX = 120_000;
const ROWS_MIN = 8;
const GROWTH = 1.25;

/** Rows in one typed array, with a hash table by id. The rows that a page stores come first, so the others need no search. */
export class RowTable {
  words: Int32Array<ArrayBuffer> = new Int32Array(0);
  size = 0;
  /** The number of rows that a page stores. */
  stored = 0;
  /** Positions of rows, counted from 1, with linear probing. The hash bits spare a probe the cache miss of reading the row. */
  #slots: Int32Array<ArrayBuffer> = new Int32Array(1);

  clone(): RowTable {
    const copy = new RowTable();
    copy.words = this.words.slice(0, this.size * ROW_WORDS);
    copy.size = this.size;
    copy.stored = this.stored;
    copy.#slots = this.#slots.slice();
    return copy;
  }

  /** Returns the position of the row with the id at `start`, or -1. */
  find(source: Int32Array, start: number): number {
    return toPosition(this.#slots[this.#findSlot(source, start)] as number);
  }

  /** Like `find`, if that row also has the same fingerprint. */
  findVersion(source: Int32Array, start: number): number {
    // In a copy of the table, most rows are still in the same place.
    if (start < this.size * ROW_WORDS && this.#isSameVersion(start, source, start)) return start / ROW_WORDS;
    const at = this.find(source, start);
    return at >= 0 && this.#isSameVersion(at * ROW_WORDS, source, start) ? at : -1;
  }

  #isSameVersion(own: number, source: Int32Array, start: number): boolean {
    for (let word = ROW.dueAtS - 1; word >= 0; word -= 1)
      if (this.words[own + word] !== source[start + word]) return false;
    return true;
  }

  /** Copies the row at `start`, whose id must be new. Returns its position. */
  add(source: Int32Array, start: number): number {
    if (this.size * ROW_WORDS === this.words.length) this.#resize();
    const at = this.size;
    for (let word = 0; word < ROW_WORDS; word += 1) this.words[at * ROW_WORDS + word] = source[start + word] as number;
    this.#index(at);
    this.size += 1;
    return at;
  }

  /** May move this row and one that is not stored. */
  markStored(at: number): void {
    if (at < this.stored) return;
    this.#swap(at, this.stored);
    this.stored += 1;
  }

  /** Moves only later rows, so a loop from the end may remove rows. */
  remove(at: number): void {
    const isStored = at < this.stored;
    if (isStored) this.stored -= 1;
    if (isStored) this.#swap(at, this.stored);
    this.#swap(isStored ? this.stored : at, this.size - 1);
    this.size -= 1;
    this.#clearSlot(this.#findSlot(this.words, this.size * ROW_WORDS));
    if (this.words.length > 2 * Math.max(ROWS_MIN, this.size) * ROW_WORDS) this.#resize();
  }

  /** `transfer` frees the old memory at once, without waiting for a garbage collection. */
  #resize(): void {
    const rows = Math.max(ROWS_MIN, Math.ceil(this.size * GROWTH));
    this.words = new Int32Array(this.words.buffer.transfer(rows * ROW_WORDS * Int32Array.BYTES_PER_ELEMENT));
    const slots = 2 ** Math.ceil(Math.log2(rows * GROWTH));
    if (slots === this.#slots.length) return;
    this.#slots = new Int32Array(this.#slots.buffer.transfer(slots * Int32Array.BYTES_PER_ELEMENT)).fill(0);
    for (let at = 0; at < this.size; at += 1) this.#index(at);
  }

  /** Gives a slot to a row that has none. */
  #index(at: number): void {
    const slots = this.#slots;
    const mask = slots.length - 1;
    const hash = hashIdWords(this.words, at * ROW_WORDS);
    let slot = hash & mask;
    while (slots[slot] !== 0) slot = (slot + 1) & mask;
    slots[slot] = (hash & ~POSITION_MASK) | (at + 1);
  }

  #swap(a: number, b: number): void {
    if (a === b) return;
    const { words } = this;
    const slots = this.#slots;
    const slotOfA = this.#findSlot(words, a * ROW_WORDS);
    const slotOfB = this.#findSlot(words, b * ROW_WORDS);
    slots[slotOfA] = (slots[slotOfA] as number) + b - a;
    slots[slotOfB] = (slots[slotOfB] as number) + a - b;
    for (let word = 0; word < ROW_WORDS; word += 1) {
      const value = words[a * ROW_WORDS + word] as number;
      words[a * ROW_WORDS + word] = words[b * ROW_WORDS + word] as number;
      words[b * ROW_WORDS + word] = value;
    }
  }

  /** Returns the slot of an id, or else the free slot for it. */
  #findSlot(source: Int32Array, start: number): number {
    const { words } = this;
    const mask = this.#slots.length - 1;
    const hash = hashIdWords(source, start);
    for (let slot = hash & mask; ; slot = (slot + 1) & mask) {
      const entry = this.#slots[slot] as number;
      if (entry === 0) return slot;
      if ((entry ^ hash) >>> POSITION_BITS !== 0) continue;
      const own = toPosition(entry) * ROW_WORDS;
      let word = ID_WORDS - 1;
      while (word >= 0 && words[own + word] === source[start + word]) word -= 1;
      if (word < 0) return slot;
    }
  }

  /** Moves later entries into the gap, so that every probe still reaches them. */
  #clearSlot(slot: number): void {
    const slots = this.#slots;
    const mask = slots.length - 1;
    let gap = slot;
    for (let next = (gap + 1) & mask; slots[next] !== 0; next = (next + 1) & mask) {
      const home = hashIdWords(this.words, toPosition(slots[next] as number) * ROW_WORDS) & mask;
      if (((next - home) & mask) < ((next - gap) & mask)) continue;
      slots[gap] = slots[next] as number;
      gap = next;
    }
    slots[gap] = 0;
  }
}

/** Returns -1 for a free slot. */
function toPosition(entry: number): number {
  return (entry & POSITION_MASK) - 1;
}
