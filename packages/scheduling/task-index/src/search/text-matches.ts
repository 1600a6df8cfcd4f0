import type { TextChunk } from '../columns/text-chunk.ts';

/** Marks with 1 the matching rows of a chunk, starting at offset `from`. */
export type ChunkSearch = (chunk: TextChunk, from: number, marks: Uint8Array) => void;

/** An incremental search. A repeated call scans only the texts added since. */
export class TextMatches {
  readonly #search: ChunkSearch;
  #marks = new Uint8Array(0);
  /** The offset up to which each chunk was searched. */
  readonly #searched = new WeakMap<TextChunk, number>();

  constructor(search: ChunkSearch) {
    this.#search = search;
  }

  /** Returns a mask with 1 for each matching row. @param rows an exclusive upper bound on rows with a text */
  marks(chunks: readonly TextChunk[], rows: number): Uint8Array {
    if (rows > this.#marks.length) {
      const larger = new Uint8Array(rows);
      larger.set(this.#marks);
      this.#marks = larger;
    }
    for (const chunk of chunks) {
      this.#search(chunk, this.#searched.get(chunk) ?? 0, this.#marks);
      this.#searched.set(chunk, chunk.end);
    }
    return this.#marks;
  }

  /** Clears the mark of a removed row. */
  forget(row: number): void {
    if (row < this.#marks.length) this.#marks[row] = 0;
  }
}
