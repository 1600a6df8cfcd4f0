import type { DiskFile } from './disk.ts';

const WINDOW_BYTES = 4 * 1024 * 1024;

/** Reads a file from start to end, one window ahead of its caller. It reuses two buffers, because a start reads gigabytes. */
export class BufferedReader {
  readonly #file: DiskFile;
  readonly #size: number;
  #buffers: readonly [Buffer, Buffer];
  /** The rest of the current window. */
  #bytes: Buffer = Buffer.alloc(0);
  #next: Promise<Buffer>;
  #readBytes = 0;
  #offset = 0;

  constructor(file: DiskFile, size: number, windowBytes = WINDOW_BYTES) {
    this.#file = file;
    this.#size = size;
    const length = Math.min(size, windowBytes);
    this.#buffers = [Buffer.allocUnsafe(length), Buffer.allocUnsafe(length)];
    this.#next = this.#readAhead();
  }

  /** The number of bytes consumed. */
  get offset(): number {
    return this.#offset;
  }

  /** The number of bytes remaining. */
  get left(): number {
    return this.#size - this.#offset;
  }

  /** Returns the next `length` bytes, which are valid until the next call, or `undefined` if the file ends first. */
  async take(length: number): Promise<Buffer | undefined> {
    if (length > this.left) return undefined;
    if (length <= this.#bytes.length) return this.#consume(length);
    const joined = Buffer.allocUnsafe(length);
    for (let at = this.#consume(length).copy(joined); at < length; at += this.#consume(length - at).copy(joined, at)) {
      this.#bytes = await this.#next;
      if (this.#bytes.length === 0) return undefined;
      this.#next = this.#readAhead();
    }
    return joined;
  }

  /** Waits for the read in flight, after which the file may be closed. */
  async settle(): Promise<void> {
    await Promise.allSettled([this.#next]);
  }

  /** Takes up to `length` bytes from the current window. */
  #consume(length: number): Buffer {
    const part = this.#bytes.subarray(0, length);
    this.#bytes = this.#bytes.subarray(part.length);
    this.#offset += part.length;
    return part;
  }

  #readAhead(): Promise<Buffer> {
    const [buffer, other] = this.#buffers;
    this.#buffers = [other, buffer];
    const window = this.#file.read(buffer, this.#readBytes).then((count) => {
      this.#readBytes += count;
      return buffer.subarray(0, count);
    });
    // `take` reports the error, if it needs this window.
    window.catch(() => {});
    return window;
  }
}
