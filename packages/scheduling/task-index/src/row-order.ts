import { compareWords, WORDS } from './id-words.ts';

/** A row that stands further from its place than this is not in the processor's cache when its turn comes. */
const NEAR = 4_096;

/** Rows in the order of their ids. New ones are mostly the newest, so that little has to move. */
export class RowOrder {
  #rows = new Uint32Array(1_024);
  #length = 0;
  /** So many are in order; the others came since. */
  #sorted = 0;
  #scattered = 0;

  get length(): number {
    return this.#length;
  }

  /** How many of the sorted rows were put far from the place that their number names. */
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

  /** All rows, the oldest first. Valid until the next one is added. */
  sorted(ids: Uint32Array): Uint32Array {
    if (this.#sorted < this.#length) this.#merge(ids);
    return this.#rows.subarray(0, this.#length);
  }

  /** The rows are renamed 0, 1, 2 … in their order. */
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
    // From the end, until all that came is in its place.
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
