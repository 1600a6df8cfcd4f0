/** Splits a text stream into lines. A line longer than `charactersMax` is emitted in pieces. */
export class LineSplitter {
  readonly #onLine: (line: string) => void;
  readonly #charactersMax: number;
  #rest = '';

  constructor(onLine: (line: string) => void, charactersMax = Number.POSITIVE_INFINITY) {
    this.#onLine = onLine;
    this.#charactersMax = charactersMax;
  }

  push(text: string): void {
    let from = 0;
    // Searches only the new text, because a line with a large value arrives in hundreds of pieces.
    for (let to = text.indexOf('\n'); to !== -1; to = text.indexOf('\n', from)) {
      const line = this.#rest + text.slice(from, to);
      this.#rest = '';
      this.#onLine(line);
      from = to + 1;
    }
    this.#rest += text.slice(from);
    while (this.#rest.length > this.#charactersMax) this.#breakLine();
  }

  /** Emits the unterminated last line. */
  flush(): void {
    if (this.#rest !== '') this.#onLine(this.#rest);
    this.#rest = '';
  }

  #breakLine(): void {
    this.#onLine(this.#rest.slice(0, this.#charactersMax));
    this.#rest = this.#rest.slice(this.#charactersMax);
  }
}
