/** How large a chunk is. */
export const CHUNK_BYTES = 4 * 1024 * 1024;
/** The longest text: its length has two bytes. */
export const TEXT_BYTES_MAX = 65_535;

/** Before each text stand the number of its row and its length. */
const HEAD = 6;
const NO_ROW = 0xffff_ffff;
/** Behind a hit so many bytes are searched as a string: there each further hit costs a fraction of what it does in a buffer. */
const WINDOW_BYTES = 16_384;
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
  search(part: Buffer, from: number, marks: Uint8Array): void {
    const texts = this.#bytes.subarray(0, this.#end);
    for (let place = from; place < this.#end; ) {
      const hit = texts.indexOf(part, place);
      if (hit < 0) return;
      const last = this.#placeAround(Math.min(hit + WINDOW_BYTES, this.#end - 1));
      place = placeBehind(texts, last);
      markIn(texts.subarray(this.#placeAround(hit), place), part, marks);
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

/** Marks the rows of some whole texts that have a part in them. */
function markIn(texts: Buffer, part: Buffer, marks: Uint8Array): void {
  const window = texts.toString('latin1');
  const letters = part.toString('latin1');
  // Payloads of one handler are alike: what all have stands mostly where it stood in the one before.
  let offset = HEAD;
  for (let place = 0; place < window.length; ) {
    const guess = place + offset;
    const isGuessed = guess + part.length <= placeBehind(texts, place) && standsAt(texts, guess, part);
    const hit = isGuessed ? guess : window.indexOf(letters, place + HEAD);
    if (hit < 0) return;
    let next = placeBehind(texts, place);
    for (; next <= hit; next = placeBehind(texts, place)) place = next;
    // The bytes of a head may look like anything.
    if (hit < place + HEAD) continue;
    const row = rowAt(texts, place);
    if (hit + part.length <= next && row !== NO_ROW) marks[row] = 1;
    offset = hit - place;
    place = next;
  }
}

function standsAt(bytes: Uint8Array, place: number, part: Uint8Array): boolean {
  for (let at = 0; at < part.length; at += 1) if (bytes[place + at] !== part[at]) return false;
  return true;
}

function rowAt(bytes: Uint8Array, place: number): number {
  const high = (bytes[place] as number) * 256 + (bytes[place + 1] as number);
  return high * 65_536 + (bytes[place + 2] as number) * 256 + (bytes[place + 3] as number);
}

function placeBehind(bytes: Uint8Array, place: number): number {
  return place + HEAD + (bytes[place + 4] as number) * 256 + (bytes[place + 5] as number);
}
