/** How large a chunk is. */
export const CHUNK_BYTES = 4 * 1024 * 1024;
/** The longest text: its length has two bytes. */
export const TEXT_BYTES_MAX = 65_535;

/** Before each text stand the number of its row and its length. */
const HEAD = 6;
const NO_ROW = 0xffff_ffff;
/** After so many texts without a hit the next one is probably far away. */
const MISSES_MAX = 3;
/** For each page of so many bytes it is known which text it begins in: from there a hit is some steps away. */
const PAGE_BYTES = 512;

/** Texts of some thousand rows, one behind the other: to search them all takes some milliseconds. */
export class TextChunk {
  readonly #bytes: Buffer;
  readonly #pages = new Uint32Array(CHUNK_BYTES / PAGE_BYTES);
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
    return this.#bytes.toString('utf8', place + HEAD, placeBehind(this.#bytes, place));
  }

  remove(place: number): void {
    this.#bytes.writeUInt32BE(NO_ROW, place);
    this.#gone += placeBehind(this.#bytes, place) - place;
  }

  /** Marks the rows that have this in their texts with 1, from a place on. */
  search(part: Uint8Array, from: number, marks: Uint8Array): void {
    const texts = this.#bytes.subarray(0, this.#end);
    for (let place = from; place < texts.length; ) {
      // As fast as memory is read, but each such search costs as much as to look at some texts one by one.
      const hit = texts.indexOf(part, place);
      if (hit < 0) return;
      place = markNear(texts, { from: this.#placeAround(hit), part, marks });
    }
  }

  /** The rows that it has texts of. */
  *rows(): Generator<{ readonly row: number; readonly place: number }> {
    for (let place = 0; place < this.#end; place = placeBehind(this.#bytes, place)) {
      const row = rowAt(this.#bytes, place);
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
      const row = rowAt(this.#bytes, place);
      next = placeBehind(this.#bytes, place);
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
    this.#end = placeBehind(this.#bytes, place);
    for (let page = Math.ceil(place / PAGE_BYTES); page * PAGE_BYTES < this.#end; page += 1) this.#pages[page] = place;
    this.#newest = Math.max(this.#newest, time);
    return place;
  }

  /** The place of the text that a byte belongs to. */
  #placeAround(byte: number): number {
    let place = this.#pages[Math.floor(byte / PAGE_BYTES)] as number;
    while (placeBehind(this.#bytes, place) <= byte) place = placeBehind(this.#bytes, place);
    return place;
  }
}

/** Looks at texts one by one, until some in a row have no hit. Says where to go on. */
function markNear(
  texts: Uint8Array,
  { from, part, marks }: { readonly from: number; readonly part: Uint8Array; readonly marks: Uint8Array },
): number {
  const { length } = part;
  const first = part[0];
  let place = from;
  for (let misses = 0; misses < MISSES_MAX && place < texts.length; ) {
    const next = placeBehind(texts, place);
    let same = 0;
    for (let at = place + HEAD; at + length <= next && same < length; at += 1) {
      if (texts[at] !== first) continue;
      for (same = 1; same < length && texts[at + same] === part[same]; ) same += 1;
    }
    if (same === length) {
      const row = rowAt(texts, place);
      if (row !== NO_ROW) marks[row] = 1;
      misses = 0;
    } else misses += 1;
    place = next;
  }
  return place;
}

function rowAt(bytes: Uint8Array, place: number): number {
  const high = (bytes[place] as number) * 256 + (bytes[place + 1] as number);
  return high * 65_536 + (bytes[place + 2] as number) * 256 + (bytes[place + 3] as number);
}

function placeBehind(bytes: Uint8Array, place: number): number {
  return place + HEAD + (bytes[place + 4] as number) * 256 + (bytes[place + 5] as number);
}
