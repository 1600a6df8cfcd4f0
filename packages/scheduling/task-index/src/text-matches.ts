import type { TextChunk } from './text-chunk.ts';

/** The rows that have one of some parts in their texts. Asked again, it looks only at what has come since. */
export class TextMatches {
  readonly #parts: readonly Buffer[];
  #marks = new Uint8Array(0);
  /** How far each chunk was searched. */
  readonly #searched = new WeakMap<TextChunk, number>();

  constructor(parts: readonly string[]) {
    this.#parts = parts.map((part) => Buffer.from(part, 'utf8'));
  }

  /** 1 for each row that has one. @param rows all rows with a text are below */
  marks(chunks: readonly TextChunk[], rows: number): Uint8Array {
    if (rows > this.#marks.length) {
      const larger = new Uint8Array(rows);
      larger.set(this.#marks);
      this.#marks = larger;
    }
    for (const chunk of chunks) {
      for (const part of this.#parts) chunk.search(part, this.#searched.get(chunk) ?? 0, this.#marks);
      this.#searched.set(chunk, chunk.end);
    }
    return this.#marks;
  }

  /** The task of this row is gone. */
  forget(row: number): void {
    if (row < this.#marks.length) this.#marks[row] = 0;
  }
}
