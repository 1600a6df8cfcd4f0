import { markedIn, type RowTest } from './row-selection.ts';
import { CHUNK_BYTES, TextChunk } from './text-chunk.ts';
import { TextMatches } from './text-matches.ts';

/** What was looked for last: pages ask the same again and again. */
const SEARCHES_KEPT = 8;
const ROWS_MIN = 1_024;

/** Texts of rows, of the newest tasks where there is no room for all; and which of them have something in them. */
export class RowTexts {
  readonly #chunksMax: number;
  readonly #chunks: TextChunk[] = [];
  /** The chunk that texts are added to. */
  #current = 0;
  /** Where the text of each row is, over all chunks, and 1; 0 where it has none. */
  #places = new Uint32Array(ROWS_MIN);
  readonly #searches = new Map<string, TextMatches>();
  #missingUntil = 0;

  /** @param bytesMax of all texts together; at least two chunks, at most 4 GiB */
  constructor(bytesMax: number) {
    this.#chunksMax = Math.max(2, Math.floor(bytesMax / CHUNK_BYTES));
  }

  /** Texts of tasks that were submitted until then may be missing, milliseconds since the epoch; 0: all are there. */
  get missingUntil(): number {
    return this.#missingUntil;
  }

  has(row: number): boolean {
    return (this.#places[row] ?? 0) !== 0;
  }

  /** Gives a row its text, unless it has one. @param time when its task was submitted */
  add(row: number, text: string, time: number): void {
    if (text === '' || this.has(row) || time <= this.#missingUntil) return;
    const chunk = this.#chunkFor(Buffer.byteLength(text), time);
    if (chunk !== undefined) this.#place(row, this.#current, chunk.add(row, text, time));
  }

  /** The text of a row; none where it has none, or is too old. */
  at(row: number): string | undefined {
    const place = (this.#places[row] ?? 0) - 1;
    return place < 0 ? undefined : this.#chunks[Math.floor(place / CHUNK_BYTES)]?.textAt(place % CHUNK_BYTES);
  }

  /** The task of this row is gone. */
  remove(row: number): void {
    for (const search of this.#searches.values()) search.forget(row);
    const place = (this.#places[row] ?? 0) - 1;
    if (place < 0) return;
    this.#chunks[Math.floor(place / CHUNK_BYTES)]?.remove(place % CHUNK_BYTES);
    this.#places[row] = 0;
  }

  /** Passes the rows that have one of these in their texts. */
  having(parts: readonly string[]): RowTest {
    return markedIn(this.#search(parts));
  }

  /** Rows get other numbers. @param kept the old ones, in the order of the new; those of all texts are among them */
  renumber(kept: Uint32Array): void {
    const numbers = new Uint32Array(this.#places.length);
    kept.forEach((row, number) => {
      if (row < numbers.length) numbers[row] = number;
    });
    this.#places = new Uint32Array(Math.max(ROWS_MIN, kept.length));
    this.#searches.clear();
    for (const number of this.#chunks.keys()) this.#pack(number, (row) => numbers[row] as number);
  }

  #search(parts: readonly string[]): Uint8Array {
    const key = JSON.stringify(parts);
    const search = this.#searches.get(key) ?? new TextMatches(parts);
    // The last one asked for stands last.
    this.#searches.delete(key);
    this.#searches.set(key, search);
    const [oldest = key] = this.#searches.keys();
    if (this.#searches.size > SEARCHES_KEPT) this.#searches.delete(oldest);
    return search.marks(this.#chunks, this.#places.length);
  }

  /** A chunk with room; none for a task that is older than all that there is room for. */
  #chunkFor(bytes: number, time: number): TextChunk | undefined {
    if (this.#chunks[this.#current]?.hasRoom(bytes) !== true && !this.#moveOn(time)) return undefined;
    return this.#chunks[this.#current];
  }

  /** Goes on in an empty chunk, or one that is half empty. `false`: there is none for a task of this age. */
  #moveOn(time: number): boolean {
    if (this.#chunks.length < this.#chunksMax) {
      this.#current = this.#chunks.push(new TextChunk()) - 1;
      return true;
    }
    const emptiest = this.#least(({ gone }) => -gone);
    if ((this.#chunks[emptiest]?.gone ?? 0) * 2 >= CHUNK_BYTES) {
      this.#pack(emptiest, (row) => row);
      this.#current = emptiest;
      return true;
    }
    const oldest = this.#least(({ newest }) => newest);
    const chunk = this.#chunks[oldest] as TextChunk;
    this.#missingUntil = Math.max(this.#missingUntil, Math.min(time, chunk.newest));
    if (time <= chunk.newest) return false;
    for (const { row } of chunk.rows()) this.#places[row] = 0;
    this.#chunks[oldest] = chunk.emptied();
    this.#current = oldest;
    return true;
  }

  /** The chunk of which this is the least. */
  #least(sizeOf: (chunk: TextChunk) => number): number {
    const values = this.#chunks.map(sizeOf);
    return values.indexOf(Math.min(...values));
  }

  #pack(number: number, numberOf: (row: number) => number): void {
    const chunk = this.#chunks[number] as TextChunk;
    this.#chunks[number] = chunk.packed(numberOf, (row, place) => this.#place(row, number, place));
  }

  #place(row: number, chunk: number, place: number): void {
    if (row >= this.#places.length) {
      const larger = new Uint32Array(Math.ceil((row + 1) * 1.5));
      larger.set(this.#places);
      this.#places = larger;
    }
    this.#places[row] = chunk * CHUNK_BYTES + place + 1;
  }
}
