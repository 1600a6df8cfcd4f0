/*
 * A packed value is a list of { literal length (1) · literal bytes · match length (1) · match offset (2) }, where a match
 * is a range of the dictionary. A match of length 0 has no offset. This format exists only in memory.
 */
const RUN_BYTES_MAX = 255;
const TOKEN_BYTES_MAX = 4;
/** Shorter matches save too little. */
const MATCH_BYTES_MIN = 6;
export const DICTIONARY_BYTES = 32 * 1024;
const INDEX_BITS = 13;
/** The search takes longer steps after each `2 ** SKIP_SHIFT` bytes without a match, so random data costs little. */
const SKIP_SHIFT = 4;

const { imul, min } = Math;

/** The bytes `view[start, end)`. */
export interface ByteRange {
  readonly view: DataView;
  readonly start: number;
  readonly end: number;
}

/** Samples of earlier values. It only grows, so a value that was packed against it can always be unpacked. */
export class Dictionary {
  readonly #samples = new DataView(new ArrayBuffer(DICTIONARY_BYTES));
  /** Maps the hash of six bytes to an offset at which they may be. */
  readonly #index = new Uint16Array(1 << INDEX_BITS);
  #length = 0;

  get bytesLeft(): number {
    return DICTIONARY_BYTES - this.#length;
  }

  /** Adds a sample, which must fit. */
  learn({ view, start, end }: ByteRange): void {
    const first = this.#length;
    this.#length = copyBytes(this.#samples, first, view, start, end);
    // Backwards, so that the index has the first occurrence in the sample, which gives the longest match in a run.
    for (let at = this.#length - MATCH_BYTES_MIN; at >= first; at -= 1) this.#index[hashAt(this.#samples, at)] = at;
  }

  /** Packs a value into `target`. Returns the end of the packed bytes, or 0 if they may not fit. */
  pack({ view, start, end }: ByteRange, target: ByteRange): number {
    const samples = this.#samples;
    let to = target.start;
    let done = start;
    while (done < end) {
      const literalEnd = min(end, done + RUN_BYTES_MAX);
      let at = done;
      let offset = -1;
      for (; at < literalEnd && at + MATCH_BYTES_MIN <= end; at += 1 + ((at - done) >> SKIP_SHIFT)) {
        offset = this.#find(view, at);
        if (offset >= 0) break;
      }
      if (offset < 0) at = literalEnd;
      // A long step may have passed the start of the match.
      for (; offset > 0 && at > done && view.getUint8(at - 1) === samples.getUint8(offset - 1); at -= 1) offset -= 1;
      if (to + at - done + TOKEN_BYTES_MAX > target.end) return 0;
      target.view.setUint8(to, at - done);
      to = copyBytes(target.view, to + 1, view, done, at);
      const length = offset < 0 ? 0 : this.#measureMatch(offset, view, at, end);
      target.view.setUint8(to, length);
      if (length > 0) target.view.setUint16(to + 1, offset);
      to += length > 0 ? 3 : 1;
      done = at + length;
    }
    return to;
  }

  /** Writes the value of packed bytes into `target` at `at`. */
  unpack({ view, start, end }: ByteRange, target: DataView, at: number): void {
    let to = at;
    for (let from = start; from < end;) {
      const literalEnd = from + 1 + view.getUint8(from);
      to = copyBytes(target, to, view, from + 1, literalEnd);
      const length = view.getUint8(literalEnd);
      from = literalEnd + 1;
      if (length === 0) continue;
      const offset = view.getUint16(from);
      to = copyBytes(target, to, this.#samples, offset, offset + length);
      from += 2;
    }
  }

  /** Returns the offset of a sample's bytes that equal the four at `at`, or -1. */
  #find(view: DataView, at: number): number {
    const offset = this.#index[hashAt(view, at)] as number;
    if (offset + MATCH_BYTES_MIN > this.#length) return -1;
    return this.#samples.getInt32(offset, true) === view.getInt32(at, true) ? offset : -1;
  }

  #measureMatch(offset: number, view: DataView, at: number, end: number): number {
    const samples = this.#samples;
    const most = min(RUN_BYTES_MAX, end - at, this.#length - offset);
    let length = 0;
    while (length + 4 <= most && samples.getInt32(offset + length, true) === view.getInt32(at + length, true)) {
      length += 4;
    }
    while (length < most && samples.getUint8(offset + length) === view.getUint8(at + length)) length += 1;
    return length;
  }
}

function hashAt(view: DataView, at: number): number {
  const mixed = imul(view.getInt32(at, true), 0x9e3779b1) + imul(view.getUint16(at + 4, true), 0x85ebca6b);
  return mixed >>> (32 - INDEX_BITS);
}

/** Copies `source[start, end)`, and returns the end in `target`. For short ranges, a loop is faster than a native call. */
export function copyBytes(target: DataView, at: number, source: DataView, start: number, end: number): number {
  let to = at;
  let from = start;
  for (; from + 4 <= end; from += 4, to += 4) target.setInt32(to, source.getInt32(from, true), true);
  for (; from < end; from += 1, to += 1) target.setUint8(to, source.getUint8(from));
  return to;
}
