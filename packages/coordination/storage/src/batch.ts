import { crc32 } from 'node:zlib';

/** A log entry: an opaque payload and its zxid. */
export interface Entry {
  readonly zxid: number;
  readonly payload: Buffer;
}

/*
 * A batch is the unit of one disk write, and so the unit that a crash can tear:
 *
 *   header (32 bytes)  magic · crc of the rest of the header, seeded with the segment's nonce · body length ·
 *                      body crc · zxid before the batch (8) · count of records · mark
 *   body               count x { zxid (8) · length (4) · payload }
 *   trailer (4 bytes)  mark, then zeros up to the next multiple of 32
 *
 * The 32-byte alignment keeps a header within one disk sector. Marks end in a non-zero byte, which distinguishes a torn
 * write in a zero-filled file from later corruption. Clients do not know the nonce, so their payloads cannot pass as
 * headers.
 */
const MAGIC = 0x52764231;
const MARK = 0x6d61726b;
/** Batches start at multiples of this. */
export const ALIGNMENT = 32;
const HEADER_BYTES = 32;
const TRAILER_BYTES = 4;
const RECORD_HEAD_BYTES = 12;
const SECTOR_BYTES = 512;
const TWO32 = 4294967296;

/** A batch being built. Entries are encoded as they are added, and not retained. */
export class Batch {
  #bytes: Buffer;
  #position = HEADER_BYTES;
  #count = 0;
  #firstZxid = 0;
  #lastZxid = 0;

  constructor(capacity: number) {
    this.#bytes = Buffer.allocUnsafeSlow(capacity);
  }

  get count(): number {
    return this.#count;
  }

  get firstZxid(): number {
    return this.#firstZxid;
  }

  get lastZxid(): number {
    return this.#lastZxid;
  }

  /** The batch's size on disk. */
  get length(): number {
    return aligned(this.#position + TRAILER_BYTES);
  }

  /** Whether `entry` fits within `bytesMax`. An empty batch accepts an entry of any size. */
  hasRoomFor(entry: Entry, bytesMax: number): boolean {
    return this.#count === 0 || this.#position + RECORD_HEAD_BYTES + entry.payload.length <= bytesMax;
  }

  add(entry: Entry): void {
    const at = this.#position;
    const end = at + RECORD_HEAD_BYTES + entry.payload.length;
    if (end + TRAILER_BYTES + ALIGNMENT > this.#bytes.length) this.#grow(end + TRAILER_BYTES + ALIGNMENT);
    putLong(this.#bytes, entry.zxid, at);
    this.#bytes.writeUInt32BE(entry.payload.length, at + 8);
    this.#bytes.set(entry.payload, at + RECORD_HEAD_BYTES);
    this.#position = end;
    if (this.#count === 0) this.#firstZxid = entry.zxid;
    this.#lastZxid = entry.zxid;
    this.#count += 1;
  }

  /**
   * Returns the bytes to write to a segment with the given nonce. They are a copy, which later entries cannot
   * overwrite. `previousZxid` is the last zxid before this batch.
   */
  seal(previousZxid: number, nonce: number): Buffer {
    const bytes = this.#bytes;
    const bodyEnd = this.#position;
    bytes.writeUInt32BE(MAGIC, 0);
    bytes.writeUInt32BE(bodyEnd - HEADER_BYTES, 8);
    bytes.writeUInt32BE(crc32(bytes.subarray(HEADER_BYTES, bodyEnd)), 12);
    putLong(bytes, previousZxid, 16);
    bytes.writeUInt32BE(this.#count, 24);
    bytes.writeUInt32BE(MARK, 28);
    bytes.writeUInt32BE(crc32(bytes.subarray(8, HEADER_BYTES), nonce), 4);
    bytes.writeUInt32BE(MARK, bodyEnd);
    const end = this.length;
    bytes.fill(0, bodyEnd + TRAILER_BYTES, end);
    return Buffer.from(bytes.subarray(0, end));
  }

  clear(): void {
    this.#position = HEADER_BYTES;
    this.#count = 0;
  }

  #grow(needed: number): void {
    const larger = Buffer.allocUnsafeSlow(Math.max(needed, this.#bytes.length * 2));
    this.#bytes.copy(larger, 0, 0, this.#position);
    this.#bytes = larger;
  }
}

interface FoundBatch {
  readonly kind: 'batch';
  readonly previousZxid: number;
  readonly entries: Entry[];
  /** The offset of the next batch. */
  readonly end: number;
}

/** The result of reading at an offset of a segment. */
export type BatchReadResult =
  | FoundBatch
  /** Only zeros, or the end of the file. */
  | { readonly kind: 'end' }
  /** An incomplete write, which was never acknowledged. */
  | { readonly kind: 'torn' }
  /** Corruption that a crash cannot explain. */
  | { readonly kind: 'damaged'; readonly what: string };

/** Reads the batch at `offset` of a segment. Payloads are views into `bytes`. */
export function readBatch(bytes: Buffer, offset: number, nonce: number): BatchReadResult {
  if (isZero(bytes, offset)) return { kind: 'end' };
  const extent = isHeaderValid(bytes, offset, nonce) ? extentAt(bytes, offset) : undefined;
  const found = extent === undefined ? withoutHeader(bytes, offset) : readBody(bytes, offset, extent);
  if (found.kind === 'batch') return found;
  // If the broken batch's length is known, skip its body: that is client data and could resemble a batch.
  const next = nextBatch(bytes, extent?.end ?? offset + ALIGNMENT, nonce);
  if (next === undefined) return found;
  return { kind: 'damaged', what: `an invalid batch is followed by a valid one at byte ${next}` };
}

function withoutHeader(bytes: Buffer, offset: number): BatchReadResult {
  const whole = offset + HEADER_BYTES <= bytes.length && bytes[offset + HEADER_BYTES - 1] !== 0;
  return whole ? { kind: 'damaged', what: 'the last batch has an invalid header' } : { kind: 'torn' };
}

function readBody(bytes: Buffer, offset: number, { bodyEnd, end }: Extent): BatchReadResult {
  const bodyStart = offset + HEADER_BYTES;
  if (bodyEnd + TRAILER_BYTES > bytes.length) return { kind: 'torn' };
  if (isBodyValid(bytes, offset, bodyEnd)) {
    return {
      kind: 'batch',
      previousZxid: getLong(bytes, offset + 16),
      entries: decode(bytes, bodyStart, bodyEnd),
      end,
    };
  }
  if (bytes[bodyEnd + TRAILER_BYTES - 1] === 0 || hasZeroSector(bytes, bodyStart, bodyEnd)) return { kind: 'torn' };
  return { kind: 'damaged', what: 'checksum mismatch in the last batch, which was written completely' };
}

/** The extent of a batch, according to its header. */
interface Extent {
  readonly bodyEnd: number;
  /** The offset of the next batch. */
  readonly end: number;
}

function extentAt(bytes: Buffer, offset: number): Extent {
  const bodyEnd = offset + HEADER_BYTES + bytes.readUInt32BE(offset + 8);
  return { bodyEnd, end: aligned(bodyEnd + TRAILER_BYTES) };
}

function isHeaderValid(bytes: Buffer, offset: number, nonce: number): boolean {
  return (
    offset + HEADER_BYTES <= bytes.length &&
    bytes.readUInt32BE(offset) === MAGIC &&
    crc32(bytes.subarray(offset + 8, offset + HEADER_BYTES), nonce) === bytes.readUInt32BE(offset + 4)
  );
}

function isBodyValid(bytes: Buffer, offset: number, bodyEnd: number): boolean {
  return crc32(bytes.subarray(offset + HEADER_BYTES, bodyEnd)) === bytes.readUInt32BE(offset + 12);
}

function decode(bytes: Buffer, bodyStart: number, bodyEnd: number): Entry[] {
  const entries: Entry[] = [];
  let at = bodyStart;
  while (at < bodyEnd) {
    const start = at + RECORD_HEAD_BYTES;
    const end = start + bytes.readUInt32BE(at + 8);
    entries.push({ zxid: getLong(bytes, at), payload: bytes.subarray(start, end) });
    at = end;
  }
  return entries;
}

/**
 * Finds the next valid batch at or after `from`. One that follows a broken batch proves corruption, not a torn write.
 */
function nextBatch(bytes: Buffer, from: number, nonce: number): number | undefined {
  for (let at = from; at + HEADER_BYTES <= bytes.length; at += ALIGNMENT) {
    if (!isHeaderValid(bytes, at, nonce)) continue;
    const { bodyEnd } = extentAt(bytes, at);
    if (bodyEnd <= bytes.length && isBodyValid(bytes, at, bodyEnd)) return at;
  }
  return undefined;
}

/** Disks write whole sectors, so an all-zero sector was never written. */
function hasZeroSector(bytes: Buffer, start: number, end: number): boolean {
  for (let at = start; at < end;) {
    const sectorEnd = Math.min(end, at - (at % SECTOR_BYTES) + SECTOR_BYTES);
    if (isZero(bytes, at, sectorEnd)) return true;
    at = sectorEnd;
  }
  return false;
}

/** Whether `bytes[start, end)` contains only zeros. */
export function isZero(bytes: Buffer, start: number, end: number = bytes.length): boolean {
  for (let at = start; at < end; at += 1) if (bytes[at] !== 0) return false;
  return true;
}

/** Rounds up to a multiple of `ALIGNMENT`. */
function aligned(length: number): number {
  return Math.ceil(length / ALIGNMENT) * ALIGNMENT;
}

/** Writes an unsigned 64-bit number below 2^53. */
export function putLong(bytes: Buffer, value: number, at: number): void {
  const high = Math.floor(value / TWO32);
  bytes.writeUInt32BE(high, at);
  bytes.writeUInt32BE(value - high * TWO32, at + 4);
}

/** Reads an unsigned 64-bit number below 2^53. */
export function getLong(bytes: Buffer, at: number): number {
  return bytes.readUInt32BE(at) * TWO32 + bytes.readUInt32BE(at + 4);
}
