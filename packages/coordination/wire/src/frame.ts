import { WireError } from './wire-error.ts';

const HEADER_BYTES = 4;
const NO_BYTES = Buffer.alloc(0);
/** Once this much of a frame has arrived, its buffer grows aggressively towards the announced length. */
const LONG_BYTES = 64 * 1024;

/** ZooKeeper's default `jute.maxbuffer`. */
export const FRAME_BYTES_MAX = 0xfffff;

/** Receives one frame, `bytes[start, end)`. The bytes are never modified afterwards. */
export type FrameSink = (bytes: Buffer, start: number, end: number) => void;

/**
 * Splits a byte stream into length-prefixed frames.
 *
 * Complete frames are passed without copying. A frame that spans chunks is copied into a buffer that grows as data
 * arrives, so announcing a large length allocates nothing.
 */
export class FrameSplitter {
  readonly #bytesMax: number;
  #carry: Buffer = NO_BYTES;
  #carried = 0;

  constructor(bytesMax: number = FRAME_BYTES_MAX) {
    this.#bytesMax = bytesMax;
  }

  /**
   * Processes a chunk, and passes each completed frame to `sink`.
   *
   * @throws WireError `frame_too_large` if a length is negative or exceeds the limit
   */
  push(chunk: Buffer, sink: FrameSink): void {
    let offset = 0;
    while (this.#carried > 0 && offset < chunk.length) offset = this.#continueCarried(chunk, offset, sink);
    while (offset < chunk.length) {
      const end = this.#frameEnd(chunk, offset, chunk.length);
      if (end > chunk.length) return this.#keep(chunk, offset, chunk.length);
      sink(chunk, offset + HEADER_BYTES, end);
      offset = end;
    }
  }

  /** The buffered bytes of an incomplete frame. */
  get pending(): number {
    return this.#carried;
  }

  /** The memory allocated for the incomplete frame. */
  get pendingCapacity(): number {
    return this.#carry.length;
  }

  #continueCarried(chunk: Buffer, offset: number, sink: FrameSink): number {
    const headerDue = HEADER_BYTES - this.#carried;
    const due = headerDue > 0 ? headerDue : this.#frameEnd(this.#carry, 0, this.#carried) - this.#carried;
    const taken = Math.min(due, chunk.length - offset);
    this.#keep(chunk, offset, offset + taken);
    if (this.#carried >= HEADER_BYTES && this.#frameEnd(this.#carry, 0, this.#carried) === this.#carried) {
      const whole = this.#carry;
      const end = this.#carried;
      this.#carry = NO_BYTES;
      this.#carried = 0;
      sink(whole, HEADER_BYTES, end);
    }
    return offset + taken;
  }

  /** Returns the end of the frame at `offset`, or infinity if its length prefix is incomplete. */
  #frameEnd(bytes: Buffer, offset: number, available: number): number {
    if (available - offset < HEADER_BYTES) return Number.POSITIVE_INFINITY;
    const length = bytes.readInt32BE(offset);
    if (length < 0 || length > this.#bytesMax) {
      throw new WireError({ code: 'frame_too_large', length, limit: this.#bytesMax });
    }
    return offset + HEADER_BYTES + length;
  }

  /** Returns the length of the frame that `chunk[start, end)` continues, or 0 if it is not known yet. */
  #announced(chunk: Buffer, start: number, end: number): number {
    if (this.#carried >= HEADER_BYTES) return this.#carry.readInt32BE(0);
    return this.#carried === 0 && end - start >= HEADER_BYTES ? chunk.readInt32BE(start) : 0;
  }

  #keep(chunk: Buffer, start: number, end: number): void {
    const needed = this.#carried + end - start;
    if (needed > this.#carry.length) {
      // Grow large buffers in big steps, to limit copying and garbage.
      const roomy = needed > LONG_BYTES ? needed * 16 : this.#carry.length * 2;
      const whole = HEADER_BYTES + this.#announced(chunk, start, end);
      const larger = Buffer.allocUnsafe(Math.max(needed, Math.min(roomy, whole)));
      this.#carry.copy(larger, 0, 0, this.#carried);
      this.#carry = larger;
    }
    chunk.copy(this.#carry, this.#carried, start, end);
    this.#carried = needed;
  }
}
