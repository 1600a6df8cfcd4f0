/** How large a chunk is. */
export const CHUNK_BYTES = 4 * 1024 * 1024;
/** The longest text: its length has two bytes. */
export const TEXT_BYTES_MAX = 65_535;

/** Before each text stand the number of its row and its length. */
const HEAD = 6;
const NO_ROW = 0xffff_ffff;
/** After so many texts without a hit the next one is probably far away. */
const MISSES_MAX = 8;

/** Texts of some thousand rows, one behind the other: to search them all takes a millisecond. */
export class TextChunk {
  readonly #bytes: Buffer;
  #end = 0;
  #gone = 0;
  #newest = 0;

  constructor(bytes: Buffer = Buffer.alloc(CHUNK_BYTES)) {
    this.#bytes = bytes;
  }

  /** Where the next text will stand. */
  get end(): number {
    return this.#end;
  }

  /** How many bytes belong to tasks that are gone. */
  get gone(): number {
    return this.#gone;
  }

  /** When the newest of its tasks was submitted. */
  get newest(): number {
    return this.#newest;
  }

  hasRoom(bytes: number): boolean {
    return this.#end + HEAD + bytes <= CHUNK_BYTES;
  }

  /** Adds a text for which there is room. Gives its place. */
  add(row: number, text: string, time: number): number {
    return this.#addHead(row, this.#bytes.utf8Write(text, this.#end + HEAD), time);
  }

  textAt(place: number): string {
    return this.#bytes.toString('utf8', place + HEAD, this.#next(place));
  }

  remove(place: number): void {
    this.#bytes.writeUInt32BE(NO_ROW, place);
    this.#gone += this.#next(place) - place;
  }

  /** Finds the rows that have this in their texts, from a place on. */
  search(part: Uint8Array, from: number, found: (row: number) => void): void {
    const texts = this.#bytes.subarray(0, this.#end);
    let place = from;
    for (let misses = MISSES_MAX; place < this.#end; misses += 1) {
      if (misses >= MISSES_MAX) {
        // As fast as memory is read, but each such search costs as much as to look at some texts one by one.
        const hit = texts.indexOf(part, place);
        if (hit < 0) return;
        while (this.#next(place) <= hit) place = this.#next(place);
      }
      const next = this.#next(place);
      if (this.#has(part, place + HEAD, next)) {
        found(this.#rowAt(place));
        misses = 0;
      }
      place = next;
    }
  }

  /** The rows that it has texts of. */
  *rows(): Generator<{ readonly row: number; readonly place: number }> {
    for (let place = 0; place < this.#end; place = this.#next(place)) {
      const row = this.#rowAt(place);
      if (row !== NO_ROW) yield { row, place };
    }
  }

  /** An empty chunk, which takes over the memory of this one. */
  emptied(): TextChunk {
    return new TextChunk(this.#bytes);
  }

  /** The same without what is gone, which takes over the memory of this one; each row is told its new place. */
  packed(numberOf: (row: number) => number, onPlaced: (row: number, place: number) => void): TextChunk {
    const packed = this.emptied();
    for (let place = 0, next = 0; place < this.#end; place = next) {
      // Read before the text moves over its own head.
      const row = this.#rowAt(place);
      next = this.#next(place);
      if (row === NO_ROW) continue;
      const number = numberOf(row);
      this.#bytes.copyWithin(packed.#end + HEAD, place + HEAD, next);
      onPlaced(number, packed.#addHead(number, next - place - HEAD, this.#newest));
    }
    return packed;
  }

  /** The text stands behind it already. */
  #addHead(row: number, length: number, time: number): number {
    const place = this.#end;
    this.#bytes.writeUInt32BE(row, place);
    this.#bytes[place + 4] = length >>> 8;
    this.#bytes[place + 5] = length & 0xff;
    this.#end = this.#next(place);
    this.#newest = Math.max(this.#newest, time);
    return place;
  }

  #has(part: Uint8Array, from: number, to: number): boolean {
    const bytes = this.#bytes;
    const first = part[0];
    const last = to - part.length;
    for (let at = from; at <= last; at += 1) {
      if (bytes[at] !== first) continue;
      let same = 1;
      while (same < part.length && bytes[at + same] === part[same]) same += 1;
      if (same === part.length) return true;
    }
    return false;
  }

  #rowAt(place: number): number {
    return this.#bytes.readUInt32BE(place);
  }

  #next(place: number): number {
    const bytes = this.#bytes;
    return place + HEAD + (bytes[place + 4] as number) * 256 + (bytes[place + 5] as number);
  }
}
