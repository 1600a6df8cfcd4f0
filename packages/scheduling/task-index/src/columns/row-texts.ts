import { markedIn, type RowTest } from '../search/row-selection.ts';
import { type ChunkSearch, TextMatches } from '../search/text-matches.ts';
import { SEARCH_WORDS_MAX } from '../word-search.ts';
import { CHUNK_BYTES, TextChunk } from './text-chunk.ts';

/** Size of the search cache. Pages repeat the same search. */
const SEARCHES_KEPT = SEARCH_WORDS_MAX + 4;
const ROWS_MIN = 1_024;

/** Stores one searchable text per row. When full, it keeps the texts of the newest tasks. */
export class RowTexts {
  readonly #chunksMax: number;
  readonly #chunks: TextChunk[] = [];
  /** The chunk that receives new texts. */
  #current = 0;
  /** Each row's text offset across all chunks, plus 1. 0 means no text. */
  #offsets = new Uint32Array(ROWS_MIN);
  readonly #searches = new Map<string, TextMatches>();
  #missingUntil = 0;

  /** @param bytesMax the total capacity: at least two chunks, at most 4 GiB */
  constructor(bytesMax: number) {
    this.#chunksMax = Math.max(2, Math.floor(bytesMax / CHUNK_BYTES));
  }

  /** Texts may be missing for tasks submitted up to this time. 0 if none are missing. */
  get missingUntil(): number {
    return this.#missingUntil;
  }

  has(row: number): boolean {
    return (this.#offsets[row] ?? 0) !== 0;
  }

  /** Stores a row's text unless it has one. @param time the task's submission time */
  add(row: number, text: string, time: number): void {
    if (text === '' || this.has(row) || time <= this.#missingUntil) return;
    const chunk = this.#chunkFor(Buffer.byteLength(text), time);
    if (chunk !== undefined) this.#setOffset(row, this.#current, chunk.add(row, text, time));
  }

  /** Returns a row's text, or undefined if it has none or it was evicted. */
  at(row: number): string | undefined {
    const offset = (this.#offsets[row] ?? 0) - 1;
    return offset < 0 ? undefined : this.#chunks[Math.floor(offset / CHUNK_BYTES)]?.textAt(offset % CHUNK_BYTES);
  }

  remove(row: number): void {
    for (const search of this.#searches.values()) search.forget(row);
    const offset = (this.#offsets[row] ?? 0) - 1;
    if (offset < 0) return;
    this.#chunks[Math.floor(offset / CHUNK_BYTES)]?.remove(offset % CHUNK_BYTES);
    this.#offsets[row] = 0;
  }

  /** Passes the rows whose text contains one of these strings. */
  having(parts: readonly string[]): RowTest {
    return markedIn(this.markHaving(parts));
  }

  /** Returns a mask with 1 for each such row. */
  markHaving(parts: readonly string[]): Uint8Array {
    return this.#search(JSON.stringify(parts), (chunk, from, marks) => {
      for (const part of parts) chunk.search(Buffer.from(part), from, marks);
    });
  }

  /** Like `markHaving`, with a slower test of the caller's. All callers must pass the same test. */
  markPassing(word: string, passes: (text: string, word: string) => boolean): Uint8Array {
    return this.#search(JSON.stringify(word), (chunk, from, marks) => {
      for (const { row, place } of chunk.rows(from)) if (passes(chunk.textAt(place), word)) marks[row] = 1;
    });
  }

  /** Renumbers the rows. @param kept the old row numbers in their new order, including every row with a text */
  renumber(kept: Uint32Array): void {
    const numbers = new Uint32Array(this.#offsets.length);
    kept.forEach((row, number) => {
      if (row < numbers.length) numbers[row] = number;
    });
    this.#offsets = new Uint32Array(Math.max(ROWS_MIN, kept.length));
    this.#searches.clear();
    for (const number of this.#chunks.keys()) this.#pack(number, (row) => numbers[row] as number);
  }

  #search(key: string, searchChunk: ChunkSearch): Uint8Array {
    const search = this.#searches.get(key) ?? new TextMatches(searchChunk);
    // Reinsert to keep the map in LRU order.
    this.#searches.delete(key);
    this.#searches.set(key, search);
    const [oldest = key] = this.#searches.keys();
    if (this.#searches.size > SEARCHES_KEPT) this.#searches.delete(oldest);
    return search.marks(this.#chunks, this.#offsets.length);
  }

  /** Returns a chunk with room, or undefined if the task is too old to be retained. */
  #chunkFor(bytes: number, time: number): TextChunk | undefined {
    if (this.#chunks[this.#current]?.hasRoom(bytes) !== true && !this.#nextChunk(time)) return undefined;
    return this.#chunks[this.#current];
  }

  /** Switches to a new, half-empty or evicted chunk. Returns false if the task is too old to evict anything. */
  #nextChunk(time: number): boolean {
    if (this.#chunks.length < this.#chunksMax) {
      this.#current = this.#chunks.push(new TextChunk()) - 1;
      return true;
    }
    const emptiest = this.#argMin(({ gone }) => -gone);
    if ((this.#chunks[emptiest]?.gone ?? 0) * 2 >= CHUNK_BYTES) {
      this.#pack(emptiest, (row) => row);
      this.#current = emptiest;
      return true;
    }
    const oldest = this.#argMin(({ newest }) => newest);
    const chunk = this.#chunks[oldest] as TextChunk;
    this.#missingUntil = Math.max(this.#missingUntil, Math.min(time, chunk.newest));
    if (time <= chunk.newest) return false;
    for (const { row } of chunk.rows()) this.#offsets[row] = 0;
    this.#chunks[oldest] = chunk.emptied();
    this.#current = oldest;
    return true;
  }

  /** Returns the index of the chunk that minimizes `sizeOf`. */
  #argMin(sizeOf: (chunk: TextChunk) => number): number {
    const values = this.#chunks.map(sizeOf);
    return values.indexOf(Math.min(...values));
  }

  #pack(number: number, numberOf: (row: number) => number): void {
    const chunk = this.#chunks[number] as TextChunk;
    this.#chunks[number] = chunk.packed(numberOf, (row, offset) => this.#setOffset(row, number, offset));
  }

  #setOffset(row: number, chunk: number, offset: number): void {
    if (row >= this.#offsets.length) {
      const larger = new Uint32Array(Math.ceil((row + 1) * 1.5));
      larger.set(this.#offsets);
      this.#offsets = larger;
    }
    this.#offsets[row] = chunk * CHUNK_BYTES + offset + 1;
  }
}
