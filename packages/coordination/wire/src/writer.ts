import type { Octets, Span } from './span.ts';

const TWO_32 = 4294967296;
/** Above this many characters the native encoder is faster than a loop. */
const LOOP_CHARACTERS_MAX = 48;
/** Up to this many characters, such as a path, reserving three bytes for each is cheaper than measuring them. */
const UNMEASURED_CHARACTERS_MAX = 256;
/** The thresholds for copying byte by byte and word by word. */
const LOOP_BYTES_MAX = 32;
const LOOP_WORDS_BYTES_MAX = 512;
/** A buffer that has grown beyond this size is not kept for the next writes. */
const KEPT_BYTES_MAX = 1024 * 1024;

/**
 * Writes jute's big-endian primitives and frames into a growing buffer.
 *
 * Bytes leave a writer only through `take()`, and it never touches those again. A socket keeps a reference to the bytes
 * that it cannot send at once, so a view of the writer's own buffer would let later frames overwrite queued ones.
 */
export class Writer {
  #bytes: Buffer;
  /** A view of the same bytes, for writing integers. */
  #words: DataView;
  #position = 0;
  readonly #capacity: number;

  constructor(capacity = 1024) {
    this.#capacity = capacity;
    this.#bytes = Buffer.allocUnsafe(capacity);
    this.#words = toDataView(this.#bytes);
  }

  /** The number of bytes written since the last `take` or `clear`. */
  get length(): number {
    return this.#position;
  }

  int(value: number): void {
    const at = this.#reserve(4);
    this.#words.setInt32(at, value);
  }

  /** Writes a safe integer, which may be negative, as 64 bits. */
  long(value: number): void {
    const at = this.#reserve(8);
    const high = Math.floor(value / TWO_32);
    this.#words.setInt32(at, high);
    this.#words.setUint32(at + 4, value - high * TWO_32);
  }

  byte(value: number): void {
    const at = this.#reserve(1);
    this.#bytes[at] = value;
  }

  bool(value: boolean): void {
    const at = this.#reserve(1);
    this.#bytes[at] = value ? 1 : 0;
  }

  buffer(value: Uint8Array | null): void {
    if (value === null) return this.int(-1);
    const at = this.#reserve(4 + value.length);
    this.#words.setInt32(at, value.length);
    this.#bytes.set(value, at + 4);
  }

  /** Like `buffer`, for a span. */
  span(value: Span): void {
    const { length } = value;
    const at = this.#reserve(4 + length);
    this.#words.setInt32(at, length);
    value.copyTo(this.#bytes, at + 4);
  }

  string(value: string): void {
    const length = value.length;
    if (length > LOOP_CHARACTERS_MAX) return this.#longString(value);
    const at = this.#reserve(4 + length * 3);
    const bytes = this.#bytes;
    for (let i = 0; i < length; i += 1) {
      const character = value.charCodeAt(i);
      if (character > 127) {
        this.#position = at;
        return this.#longString(value);
      }
      bytes[at + 4 + i] = character;
    }
    this.#words.setInt32(at, length);
    this.#position = at + 4 + length;
  }

  /** Writes bytes without a length prefix. */
  raw(value: Uint8Array): void {
    const at = this.#reserve(value.length);
    this.#bytes.set(value, at);
  }

  /** Writes the contents of another writer, which keeps them. */
  append(other: Writer): void {
    this.copyWords(other.#words, 0, other.#position);
  }

  /** Writes `source[start, end)` without a length prefix. */
  copy(source: Buffer, start: number, end: number): void {
    const at = this.#reserve(end - start);
    if (end - start > LOOP_BYTES_MAX) return void source.copy(this.#bytes, at, start, end);
    const bytes = this.#bytes;
    for (let i = start; i < end; i += 1) bytes[at + i - start] = source[i] as number;
  }

  /** Like `copy`, from a `DataView`. Short ranges use a loop, which is cheaper than a native call. */
  copyWords(source: DataView, start: number, end: number): void {
    const length = end - start;
    const at = this.#reserve(length);
    if (length > LOOP_WORDS_BYTES_MAX) {
      return this.#bytes.set(new Uint8Array(source.buffer, source.byteOffset + start, length), at);
    }
    const words = this.#words;
    let done = 0;
    for (; done + 4 <= length; done += 4) words.setInt32(at + done, source.getInt32(start + done));
    for (; done < length; done += 1) words.setUint8(at + done, source.getUint8(start + done));
  }

  /** Reserves a frame's length prefix. Pass the result to `endFrame`. */
  beginFrame(): number {
    return this.#reserve(4);
  }

  /** Fills in the length prefix of the frame at `start`. */
  endFrame(start: number): void {
    this.#words.setInt32(start, this.#position - start - 4);
  }

  /** Discards everything after `position`, to undo a partly written record. */
  rewind(position: number): void {
    this.#position = position;
  }

  /** Returns the written bytes, which belong to the caller, and resets the writer. */
  take(): Buffer {
    const written = this.#bytes.subarray(0, this.#position);
    const taken = this.#isOversized() ? written : Buffer.from(written);
    this.clear();
    return taken;
  }

  /** Returns a copy of the written bytes as a Latin-1 string. */
  octets(): Octets {
    return this.#bytes.latin1Slice(0, this.#position);
  }

  /** The size of the current buffer. */
  get capacity(): number {
    return this.#bytes.length;
  }

  /** Discards the written bytes. */
  clear(): void {
    this.#position = 0;
    if (!this.#isOversized()) return;
    this.#bytes = Buffer.allocUnsafe(this.#capacity);
    this.#words = toDataView(this.#bytes);
  }

  #isOversized(): boolean {
    return this.#bytes.length > KEPT_BYTES_MAX && this.#bytes.length > this.#capacity;
  }

  #longString(value: string): void {
    const lengthMax = value.length > UNMEASURED_CHARACTERS_MAX ? Buffer.byteLength(value, 'utf8') : value.length * 3;
    const at = this.#reserve(4 + lengthMax);
    const length = this.#bytes.utf8Write(value, at + 4, lengthMax);
    this.#words.setInt32(at, length);
    this.#position = at + 4 + length;
  }

  #reserve(length: number): number {
    const at = this.#position;
    const needed = at + length;
    if (needed > this.#bytes.length) this.#grow(needed);
    this.#position = needed;
    return at;
  }

  #grow(needed: number): void {
    const larger = Buffer.allocUnsafe(Math.max(needed, this.#bytes.length * 2));
    this.#bytes.copy(larger, 0, 0, this.#position);
    this.#words = toDataView(larger);
    this.#bytes = larger;
  }
}

function toDataView({ buffer, byteOffset, length }: Buffer): DataView {
  return new DataView(buffer, byteOffset, length);
}
