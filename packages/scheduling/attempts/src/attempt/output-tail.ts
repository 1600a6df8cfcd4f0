/** Keeps the last bytes of a stream. */
export class OutputTail {
  readonly #bytesMax: number;
  #chunks: Buffer[] = [];
  #bytes = 0;
  #isTruncated = false;

  constructor(bytesMax: number) {
    this.#bytesMax = bytesMax;
  }

  push(chunk: Buffer): void {
    this.#chunks.push(chunk);
    this.#bytes += chunk.length;
    // Trims rarely, so that small chunks do not cost a copy each.
    if (this.#bytes > this.#bytesMax * 4) this.#trim(this.#bytesMax);
  }

  /** The last `bytesMax` bytes as text. Anything before them is dropped for good. */
  read(bytesMax = this.#bytesMax): { readonly text: string; readonly isTruncated: boolean } {
    this.#trim(bytesMax);
    const text = Buffer.concat(this.#chunks).toString('utf8');
    const isTruncated = this.#isTruncated;
    // The cut may have split a character.
    return { text: isTruncated ? text.replace(/^\uFFFD{1,3}/, '') : text, isTruncated };
  }

  /** The stored form of a handler's log, in which a leading `…` marks truncation. */
  toLog(bytesMax: number): string {
    const { text, isTruncated } = this.read(bytesMax);
    return isTruncated ? `…${text}` : text;
  }

  #trim(bytesMax: number): void {
    if (this.#bytes <= bytesMax) return;
    // Copies, because a slice would keep the whole buffer alive.
    const kept = Buffer.from(Buffer.concat(this.#chunks).subarray(-bytesMax));
    this.#chunks = [kept];
    this.#bytes = kept.length;
    this.#isTruncated = true;
  }
}
