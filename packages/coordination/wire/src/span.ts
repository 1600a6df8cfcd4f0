/** Bytes as a Latin-1 string, one character per byte, so that they can be compared and hashed natively. */
export type Octets = string;

/**
 * A read-only range of a larger buffer, to be copied to its destination. It is cheaper to create than a `Buffer` view
 * or a string, which both need a native call.
 */
export class Span {
  readonly store: ArrayBufferLike;
  /** The byte offset in `store`. */
  readonly start: number;
  readonly length: number;

  constructor(store: ArrayBufferLike, start: number, length: number) {
    this.store = store;
    this.start = start;
    this.length = length;
  }

  /** A span of a whole buffer. */
  static of({ buffer, byteOffset, length }: Uint8Array): Span {
    return new Span(buffer, byteOffset, length);
  }

  /** Copies the bytes to `target` at `at`. The caller ensures that they fit. */
  copyTo(target: Uint8Array, at: number): void {
    target.set(new Uint8Array(this.store, this.start, this.length), at);
  }

  view(): Buffer {
    return Buffer.from(this.store, this.start, this.length);
  }

  /** Returns a copy as a Latin-1 string. */
  octets(): Octets {
    return this.view().latin1Slice();
  }
}
