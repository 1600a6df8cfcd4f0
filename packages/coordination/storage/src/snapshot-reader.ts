import { crc32 } from 'node:zlib';
import type { Disk, DiskFile } from './disk.ts';
import { headerBytes, readHeader, readTrailer, SLICE_HEAD_BYTES, TRAILER_BYTES, VERSION } from './snapshot-format.ts';
import { StorageError } from './storage-error.ts';

const WINDOW_BYTES = 4 * 1024 * 1024;

/** The metadata of a verified snapshot. */
export interface SnapshotFacts {
  readonly zxid: number;
  /** The last zxid that the snapshot may reflect. The log must reach at least this far. */
  readonly lastZxidSeen: number;
  readonly bytes: number;
}

/** Streams a snapshot file without loading all of it into memory. */
export class SnapshotReader {
  readonly #disk: Disk;
  readonly #path: string;

  constructor(disk: Disk, path: string) {
    this.#disk = disk;
    this.#path = path;
  }

  /**
   * Verifies the whole file.
   *
   * @throws StorageError `snapshot_corrupt` or `format_unknown`
   */
  async check(): Promise<SnapshotFacts> {
    const parts = this.#parts();
    for (;;) {
      const part = await parts.next();
      if (part.done === true) return part.value;
    }
  }

  /** Yields the verified slices. Each is valid until the next one is requested. */
  async *slices(): AsyncGenerator<Buffer> {
    yield* this.#parts();
  }

  async *#parts(): AsyncGenerator<Buffer, SnapshotFacts> {
    const bytes = await this.#disk.size(this.#path);
    const file = await this.#disk.open(this.#path, 'read');
    try {
      const reader = new BufferedReader(file, bytes);
      const zxid = this.#zxid(await reader.take(headerBytes));
      let count = 0;
      for (; reader.left > TRAILER_BYTES; count += 1) yield await this.#slice(reader);
      const lastZxidSeen = this.#trailer(await reader.take(TRAILER_BYTES), count);
      return { zxid, lastZxidSeen, bytes };
    } finally {
      await file.close();
    }
  }

  #zxid(bytes: Buffer | undefined): number {
    const found = bytes === undefined ? undefined : readHeader(bytes);
    if (found === undefined) return this.#damaged('invalid header');
    if ('zxid' in found) return found.zxid;
    throw new StorageError({ code: 'format_unknown', file: this.#path, version: found.version, readable: VERSION });
  }

  async #slice(reader: BufferedReader): Promise<Buffer> {
    const offset = reader.offset;
    const head = await reader.take(SLICE_HEAD_BYTES);
    const checksum = head?.readUInt32BE(4);
    const slice = head === undefined ? undefined : await reader.take(head.readUInt32BE(0));
    if (slice === undefined) return this.#damaged(`the slice at byte ${offset} is truncated`);
    if (crc32(slice) !== checksum) this.#damaged(`checksum mismatch in the slice at byte ${offset}`);
    return slice;
  }

  #trailer(bytes: Buffer | undefined, count: number): number {
    const found = bytes === undefined ? undefined : readTrailer(bytes);
    if (found === undefined || found.count !== count) return this.#damaged('the trailer is invalid or missing');
    return found.lastZxidSeen;
  }

  #damaged(what: string): never {
    throw new StorageError({ code: 'snapshot_corrupt', file: this.#path, what });
  }
}

/** A buffered sequential file reader. It reuses one buffer, because a start reads gigabytes through it. */
class BufferedReader {
  readonly #file: DiskFile;
  readonly #size: number;
  #buffer = Buffer.allocUnsafe(0);
  /** The part of the buffer that is loaded. */
  #bytes: Buffer = this.#buffer;
  #loadedAt = 0;
  #start = 0;

  constructor(file: DiskFile, size: number) {
    this.#file = file;
    this.#size = size;
  }

  /** The number of bytes consumed. */
  get offset(): number {
    return this.#start;
  }

  /** The number of bytes remaining. */
  get left(): number {
    return this.#size - this.#start;
  }

  /** Returns the next `length` bytes, which are valid until the next call, or `undefined` if the file ends first. */
  async take(length: number): Promise<Buffer | undefined> {
    if (length > this.left) return undefined;
    if (this.#start + length > this.#loadedAt + this.#bytes.length) await this.#load(length);
    const at = this.#start - this.#loadedAt;
    if (at + length > this.#bytes.length) return undefined;
    this.#start += length;
    return this.#bytes.subarray(at, at + length);
  }

  async #load(lengthMin: number): Promise<void> {
    const length = Math.max(lengthMin, Math.min(WINDOW_BYTES, this.left));
    if (length > this.#buffer.length) this.#buffer = Buffer.allocUnsafe(length);
    const count = await this.#file.read(this.#buffer.subarray(0, length), this.#start);
    this.#bytes = this.#buffer.subarray(0, count);
    this.#loadedAt = this.#start;
  }
}
