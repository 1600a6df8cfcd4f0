const SLOTS = 4096;
const SLOTS_MASK = SLOTS - 1;
/** Shorter strings are cheap to decode, and longer ones rarely repeat. */
const BYTES_MIN = 8;
const BYTES_MAX = 128;
/** Only the tail is hashed, because frequent paths mostly differ near their end. */
const HASHED_BYTES_MAX = 16;
/** Odd and greater than 10, so that numbered strings do not collide. */
const FACTOR = 11;

const { imul } = Math;

/**
 * A cache of recently repeated strings, mostly paths. Comparing bytes costs a third of decoding them. A string is
 * cached only on its second occurrence.
 */
export class RecentStrings {
  readonly #texts: string[] = Array.from({ length: SLOTS }, () => '');
  /** The last hash seen by each slot. */
  readonly #hashes = new Int32Array(SLOTS);

  /** Decodes `bytes[start, end)` as UTF-8. */
  text(bytes: Buffer, start: number, end: number): string {
    const length = end - start;
    if (length < BYTES_MIN || length > BYTES_MAX) return bytes.utf8Slice(start, end);
    const hash = hashTail(bytes, start, end);
    const slot = hash & SLOTS_MASK;
    if (this.#hashes[slot] === hash) return this.#lookUp(slot, bytes, start, end);
    this.#hashes[slot] = hash;
    return bytes.utf8Slice(start, end);
  }

  #lookUp(slot: number, bytes: Buffer, start: number, end: number): string {
    const known = this.#texts[slot] as string;
    if (equalsBytes(known, bytes, start, end)) return known;
    const text = bytes.utf8Slice(start, end);
    // Cache only ASCII strings, because the comparison is byte by byte.
    if (text.length === end - start) this.#texts[slot] = text;
    return text;
  }
}

function hashTail(bytes: Buffer, start: number, end: number): number {
  let hash = end - start;
  for (let at = Math.max(start, end - HASHED_BYTES_MAX); at < end; at += 1) {
    hash = (imul(hash, FACTOR) + (bytes[at] as number)) | 0;
  }
  return hash;
}

function equalsBytes(text: string, bytes: Buffer, start: number, end: number): boolean {
  if (text.length !== end - start) return false;
  for (let at = end - 1; at >= start; at -= 1) if (text.charCodeAt(at - start) !== bytes[at]) return false;
  return true;
}
