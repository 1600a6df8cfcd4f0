export const CHUNK_BYTES = 4 * 1024 * 1024;
/** The maximum text size, limited by its two-byte length field. */
export const TEXT_BYTES_MAX = 65_535;

/** Each text has a header with its row number and length. */
const HEADER_BYTES = 6;
const NO_ROW = 0xffff_ffff;
/** After a hit, this many bytes are searched as a string, where further hits cost far less than in a Buffer. */
const WINDOW_BYTES = 16_384;
/** Each page of this size records the text it starts in, so that a hit maps to its text in a few steps. */
const PAGE_BYTES = 512;

/** The texts of a few thousand rows, stored contiguously. Searching a chunk takes a few milliseconds. */
export class TextChunk {
  readonly #bytes: Buffer;
  readonly #pages = new Uint32Array(CHUNK_BYTES / PAGE_BYTES);
  #end = 0;
  #gone = 0;
  #newest = 0;

  constructor(bytes: Buffer = Buffer.alloc(CHUNK_BYTES)) {
    this.#bytes = bytes;
  }

  /** The offset of the next text. */
  get end(): number {
    return this.#end;
  }

  /** Bytes occupied by removed texts. */
  get gone(): number {
    return this.#gone;
  }

  /** The submission time of its newest task. */
  get newest(): number {
    return this.#newest;
  }

  hasRoom(bytes: number): boolean {
    return this.#end + HEADER_BYTES + bytes <= CHUNK_BYTES;
  }

  /** Appends a text that fits, and returns its offset. */
  add(row: number, text: string, time: number): number {
    return this.#addHeader(row, this.#bytes.utf8Write(text, this.#end + HEADER_BYTES), time);
  }

  textAt(place: number): string {
    return this.#bytes.toString('utf8', place + HEADER_BYTES, nextOffset(this.#bytes, place));
  }

  remove(place: number): void {
    this.#bytes.writeUInt32BE(NO_ROW, place);
    this.#gone += nextOffset(this.#bytes, place) - place;
  }

  /** Marks with 1 the rows whose text contains `part`, starting at offset `from`. */
  search(part: Buffer, from: number, marks: Uint8Array): void {
    const texts = this.#bytes.subarray(0, this.#end);
    for (let place = from; place < this.#end;) {
      const hit = texts.indexOf(part, place);
      if (hit < 0) return;
      const last = this.#offsetContaining(Math.min(hit + WINDOW_BYTES, this.#end - 1));
      place = nextOffset(texts, last);
      markIn(texts.subarray(this.#offsetContaining(hit), place), part, marks);
    }
  }

  /** Yields the rows that have a text in this chunk, starting at offset `from`. */
  *rows(from = 0): Generator<{ readonly row: number; readonly place: number }> {
    for (let place = from; place < this.#end; place = nextOffset(this.#bytes, place)) {
      const row = rowAt(this.#bytes, place);
      if (row !== NO_ROW) yield { row, place };
    }
  }

  /** Returns an empty chunk that takes over this one's memory. */
  emptied(): TextChunk {
    return new TextChunk(this.#bytes);
  }

  /** Compacts into a new chunk that takes over this one's memory. Calls `onPlaced` with each row's new offset. */
  packed(numberOf: (row: number) => number, onPlaced: (row: number, place: number) => void): TextChunk {
    const packed = this.emptied();
    for (let place = 0, next = 0; place < this.#end; place = next) {
      // Read the header before the text is moved over it.
      const row = rowAt(this.#bytes, place);
      next = nextOffset(this.#bytes, place);
      if (row === NO_ROW) continue;
      const number = numberOf(row);
      this.#bytes.copyWithin(packed.#end + HEADER_BYTES, place + HEADER_BYTES, next);
      onPlaced(number, packed.#addHeader(number, next - place - HEADER_BYTES, this.#newest));
    }
    return packed;
  }

  /** Writes the header for a text that is already in position. */
  #addHeader(row: number, length: number, time: number): number {
    const place = this.#end;
    this.#bytes.writeUInt32BE(row, place);
    this.#bytes[place + 4] = length >>> 8;
    this.#bytes[place + 5] = length & 0xff;
    this.#end = nextOffset(this.#bytes, place);
    for (let page = Math.ceil(place / PAGE_BYTES); page * PAGE_BYTES < this.#end; page += 1) this.#pages[page] = place;
    this.#newest = Math.max(this.#newest, time);
    return place;
  }

  /** Returns the offset of the text that contains a byte. */
  #offsetContaining(byte: number): number {
    let place = this.#pages[Math.floor(byte / PAGE_BYTES)] as number;
    while (nextOffset(this.#bytes, place) <= byte) place = nextOffset(this.#bytes, place);
    return place;
  }
}

/** Marks the rows whose text contains `part`, within a run of whole texts. */
function markIn(texts: Buffer, part: Buffer, marks: Uint8Array): void {
  const window = texts.toString('latin1');
  const letters = part.toString('latin1');
  // Payloads of one handler are similar, so first try the offset of the previous match.
  let offset = HEADER_BYTES;
  for (let place = 0; place < window.length;) {
    const guess = place + offset;
    const isGuessed = guess + part.length <= nextOffset(texts, place) && matchesAt(texts, guess, part);
    const hit = isGuessed ? guess : window.indexOf(letters, place + HEADER_BYTES);
    if (hit < 0) return;
    let next = nextOffset(texts, place);
    for (; next <= hit; next = nextOffset(texts, place)) place = next;
    // Header bytes can match by accident.
    if (hit < place + HEADER_BYTES) continue;
    const row = rowAt(texts, place);
    if (hit + part.length <= next && row !== NO_ROW) marks[row] = 1;
    offset = hit - place;
    place = next;
  }
}

function matchesAt(bytes: Uint8Array, place: number, part: Uint8Array): boolean {
  for (let at = 0; at < part.length; at += 1) if (bytes[place + at] !== part[at]) return false;
  return true;
}

function rowAt(bytes: Uint8Array, place: number): number {
  const high = (bytes[place] as number) * 256 + (bytes[place + 1] as number);
  return high * 65_536 + (bytes[place + 2] as number) * 256 + (bytes[place + 3] as number);
}

function nextOffset(bytes: Uint8Array, place: number): number {
  return place + HEADER_BYTES + (bytes[place + 4] as number) * 256 + (bytes[place + 5] as number);
}
