import { crc32 } from 'node:zlib';
import { CodedError } from '@reeve/base';

/*
 * Between members, the stream of messages is cut into frames with checksums, regardless of message boundaries:
 *
 *   length (2) · the length with its bits inverted (2) · CRC-32 of all bodies so far (4) · body
 *
 * One frame covers all messages of a turn, which is much cheaper than a checksum for each. The length is checked on its
 * own, because a receiver would otherwise wait for bytes that a corrupt length announces. The running CRC also reveals
 * a frame that was lost, repeated or reordered.
 */
const HEAD_BYTES = 8;
const BODY_BYTES_MAX = 0xffff;

/** Bytes from another member have changed on their way. */
export class ChecksumError extends CodedError<{ readonly code: 'checksum_mismatch' }> {
  constructor() {
    super({ code: 'checksum_mismatch' }, 'a frame does not match its checksum');
  }
}

/** Frames with checksums, in both directions of one connection. */
export class Checksums {
  #sentCrc = 0;
  #receivedCrc = 0;
  readonly #head = Buffer.alloc(HEAD_BYTES);
  #headBytes = 0;
  /** The received parts of the current body. */
  #parts: Buffer[] = [];
  #missingBytes = 0;

  /** Returns the bytes to write for `messages`. Call it in the order of the writes. */
  wrap(messages: Buffer): Buffer {
    const frames = Buffer.allocUnsafe(messages.length + Math.ceil(messages.length / BODY_BYTES_MAX) * HEAD_BYTES);
    for (let from = 0, at = 0; from < messages.length; from += BODY_BYTES_MAX) {
      const body = messages.length <= BODY_BYTES_MAX ? messages : messages.subarray(from, from + BODY_BYTES_MAX);
      this.#sentCrc = crc32(body, this.#sentCrc);
      frames.writeUInt16BE(body.length, at);
      frames.writeUInt16BE(body.length ^ BODY_BYTES_MAX, at + 2);
      frames.writeUInt32BE(this.#sentCrc, at + 4);
      frames.set(body, at + HEAD_BYTES);
      at += HEAD_BYTES + body.length;
    }
    return frames;
  }

  /** Processes received bytes, and passes on the parts that are known to be intact. @throws ChecksumError */
  unwrap(chunk: Buffer, sink: (messages: Buffer) => void): void {
    for (let at = 0; at < chunk.length;) {
      at = this.#headBytes < HEAD_BYTES ? this.#readHead(chunk, at) : this.#readBody(chunk, at, sink);
    }
  }

  #readHead(chunk: Buffer, start: number): number {
    const head = this.#head;
    let at = start;
    for (; at < chunk.length && this.#headBytes < HEAD_BYTES; at += 1, this.#headBytes += 1) {
      head[this.#headBytes] = chunk[at] as number;
    }
    if (this.#headBytes < HEAD_BYTES) return at;
    this.#missingBytes = head.readUInt16BE(0);
    if (this.#missingBytes === 0 || (this.#missingBytes ^ BODY_BYTES_MAX) !== head.readUInt16BE(2)) {
      throw new ChecksumError();
    }
    return at;
  }

  #readBody(chunk: Buffer, start: number, sink: (messages: Buffer) => void): number {
    const part = chunk.subarray(start, start + this.#missingBytes);
    this.#receivedCrc = crc32(part, this.#receivedCrc);
    this.#parts.push(part);
    this.#missingBytes -= part.length;
    if (this.#missingBytes === 0) {
      if (this.#receivedCrc !== this.#head.readUInt32BE(4)) throw new ChecksumError();
      const parts = this.#parts;
      this.#parts = [];
      this.#headBytes = 0;
      for (const intact of parts) sink(intact);
    }
    return start + part.length;
  }
}
