import { compareWords, WORDS } from '../columns/id-words.ts';

/** A row further than this from its sorted position is likely a CPU cache miss in a scan. */
const NEAR = 4_096;

/** Keeps rows sorted by id. New rows are usually the newest, so few have to move. */
export class RowOrder {
  #rows = new Uint32Array(1_024);
  #length = 0;
  /** The length of the sorted prefix. Later rows were added since. */
  #sorted = 0;
  #scattered = 0;

  get length(): number {
    return this.#length;
  }

  /** Number of sorted rows that are far from their storage position. */
  get scattered(): number {
    return this.#scattered;
  }

  add(row: number): void {
    if (this.#length === this.#rows.length) {
      const larger = new Uint32Array(Math.ceil(this.#length * 1.5));
      larger.set(this.#rows);
      this.#rows = larger;
    }
    this.#rows[this.#length] = row;
    this.#length += 1;
  }

  /** Returns all rows, oldest first. Valid until the next `add`. */
  sorted(ids: Uint32Array): Uint32Array {
    if (this.#sorted < this.#length) this.#merge(ids);
    return this.#rows.subarray(0, this.#length);
  }

  /** Renumbers the rows 0, 1, 2 … in sorted order. */
  renumber(length: number): void {
    this.#rows = new Uint32Array(Math.max(1_024, Math.ceil(length * 1.25)));
    for (let row = 0; row < length; row += 1) this.#rows[row] = row;
    this.#length = length;
    this.#sorted = length;
    this.#scattered = 0;
  }

  #merge(ids: Uint32Array): void {
    const compare = (a: number, b: number) => compareWords(ids, a * WORDS, ids, b * WORDS);
    const rows = this.#rows;
    const fresh = rows.slice(this.#sorted, this.#length).sort(compare);
    let old = this.#sorted - 1;
    let to = this.#length - 1;
    // Merge from the end until all new rows are placed.
    for (let next = fresh.length - 1; next >= 0; to -= 1) {
      const row = fresh[next] as number;
      if (old >= 0 && compare(rows[old] as number, row) > 0) {
        rows[to] = rows[old] as number;
        old -= 1;
      } else {
        rows[to] = row;
        if (Math.abs(to - row) > NEAR) this.#scattered += 1;
        next -= 1;
      }
    }
    this.#sorted = this.#length;
  }
}
