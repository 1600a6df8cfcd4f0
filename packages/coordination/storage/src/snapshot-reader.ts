import { crc32 } from 'node:zlib';
import { BufferedReader } from './buffered-reader.ts';
import type { Disk } from './disk.ts';
import { headerBytes, readHeader, readTrailer, SLICE_HEAD_BYTES, TRAILER_BYTES, VERSION } from './snapshot-format.ts';
import { StorageError } from './storage-error.ts';

/** The metadata of a snapshot. */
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

  /**
   * Verifies only the header and the trailer.
   *
   * @throws StorageError `snapshot_corrupt` or `format_unknown`
   */
  async readFacts(): Promise<SnapshotFacts> {
    const bytes = await this.#disk.size(this.#path);
    const file = await this.#disk.open(this.#path, 'read');
    const read = async (length: number, position: number) => {
      const part = Buffer.alloc(length);
      return position >= 0 && (await file.read(part, position)) === length ? part : undefined;
    };
    try {
      const zxid = this.#zxid(await read(headerBytes, 0));
      const { lastZxidSeen } = this.#trailer(await read(TRAILER_BYTES, bytes - TRAILER_BYTES));
      return { zxid, lastZxidSeen, bytes };
    } finally {
      await file.close();
    }
  }

  /** Yields the verified slices. Each is valid until the next one is requested. */
  async *slices(): AsyncGenerator<Buffer> {
    yield* this.#parts();
  }

  async *#parts(): AsyncGenerator<Buffer, SnapshotFacts> {
    const bytes = await this.#disk.size(this.#path);
    const file = await this.#disk.open(this.#path, 'read');
    const reader = new BufferedReader(file, bytes);
    try {
      const zxid = this.#zxid(await reader.take(headerBytes));
      let count = 0;
      for (; reader.left > TRAILER_BYTES; count += 1) yield await this.#slice(reader);
      const trailer = this.#trailer(await reader.take(TRAILER_BYTES));
      if (trailer.count !== count) this.#damaged(`it has ${count} slices instead of ${trailer.count}`);
      return { zxid, lastZxidSeen: trailer.lastZxidSeen, bytes };
    } finally {
      await reader.settle();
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

  #trailer(bytes: Buffer | undefined): NonNullable<ReturnType<typeof readTrailer>> {
    return (bytes && readTrailer(bytes)) ?? this.#damaged('the trailer is invalid or missing');
  }

  #damaged(what: string): never {
    throw new StorageError({ code: 'snapshot_corrupt', file: this.#path, what });
  }
}
