import { rmSync } from 'node:fs';
import { type FileHandle, open } from 'node:fs/promises';
import { join } from 'node:path';
import { makeTemporaryDirectory } from '../temporary-directory.ts';

/** The limits of one log, in bytes. */
export interface LogLimits {
  /** Bytes kept from the start. */
  readonly headMax: number;
  /** Bytes kept from the end. */
  readonly tailMax: number;
  /** Output up to this size stays in memory, which covers most attempts. */
  readonly memoryMax: number;
  /** Maximum backlog for the disk. Further output is dropped, and the log notes the gap. */
  readonly waitingMax: number;
}

export interface LogPiece {
  /** Offset in the complete output. It is greater than requested if the requested part was dropped. */
  readonly from: number;
  readonly bytes: Buffer;
  /** Bytes written so far. */
  readonly total: number;
}

const PIECE_BYTES_MAX = 1024 * 1024;

/**
 * The start and the end of one attempt's output. They are stored in an unlinked file, which disappears however the
 * worker exits. The end is a ring buffer after the start, so the file size is bounded.
 */
export class AttemptLog {
  readonly #limits: LogLimits;
  /** Output that is not in the file yet. */
  #waiting: Buffer[] = [];
  #waitingBytes = 0;
  #stored = 0;
  #lost = 0;
  #file: FileHandle | undefined;
  /** Serializes file operations. */
  #queue: Promise<unknown> = Promise.resolve();
  #state: 'open' | 'storing' | 'closed' = 'open';

  constructor(limits: LogLimits) {
    this.#limits = limits;
  }

  /** Bytes written so far. */
  get total(): number {
    return this.#stored + this.#waitingBytes;
  }

  /** Approximate number of bytes retained. */
  get kept(): number {
    const { headMax, tailMax } = this.#limits;
    return Math.min(this.total, headMax + tailMax);
  }

  get isClosed(): boolean {
    return this.#state === 'closed';
  }

  /** Appends output. Rejects if it cannot be written to the file. */
  async write(text: string): Promise<void> {
    if (this.#state === 'closed') return;
    const bytes = Buffer.from(text);
    const { memoryMax, waitingMax } = this.#limits;
    if (this.#waitingBytes + bytes.length > waitingMax) {
      this.#lost += bytes.length;
      return;
    }
    if (this.#lost > 0) this.#add(Buffer.from(`\n… ${this.#lost} bytes dropped: the disk was too slow\n`));
    this.#lost = 0;
    this.#add(bytes);
    if (this.#state === 'storing' || this.#waitingBytes <= memoryMax) return;
    this.#state = 'storing';
    try {
      await this.#enqueue(() => this.#store());
    } finally {
      this.#reopen();
    }
  }

  /** Reads from the offset `from`. The piece may end before the log does. */
  read(from: number): Promise<LogPiece> {
    return this.#enqueue(async () => {
      const { headMax, tailMax } = this.#limits;
      const tailStart = Math.max(headMax, this.#stored - tailMax);
      const wanted = Math.min(Math.max(0, from), this.total);
      const start = wanted >= headMax && wanted < tailStart ? tailStart : wanted;
      const bytes = start < this.#stored ? await this.#readContiguous(start) : this.#inMemory(start);
      return { from: start, bytes, total: this.total };
    });
  }

  /** Discards the log. */
  async close(): Promise<void> {
    if (this.isClosed) return;
    this.#state = 'closed';
    this.#waiting = [];
    await this.#enqueue(async () => this.#file?.close());
  }

  #add(bytes: Buffer): void {
    this.#waiting.push(bytes);
    this.#waitingBytes += bytes.length;
  }

  #reopen(): void {
    if (this.#state === 'storing') this.#state = 'open';
  }

  #enqueue<T>(work: () => Promise<T>): Promise<T> {
    const operation = this.#queue.then(work);
    this.#queue = operation.catch(() => undefined);
    return operation;
  }

  /** Writes the backlog to the file, including output that arrives meanwhile. */
  async #store(): Promise<void> {
    this.#file ??= await openUnlinkedFile();
    while (this.#waiting.length > 0) {
      const { length } = this.#waiting;
      const bytes = Buffer.concat(this.#waiting);
      await this.#put(bytes);
      if (this.#state === 'closed') return;
      this.#stored += bytes.length;
      this.#waitingBytes -= bytes.length;
      this.#waiting.splice(0, length);
    }
  }

  async #put(bytes: Buffer): Promise<void> {
    for (let done = 0; done < bytes.length;) {
      const { at, room } = this.#locate(this.#stored + done);
      const length = Math.min(room, bytes.length - done);
      const { bytesWritten } = (await this.#file?.write(bytes, done, length, at)) ?? { bytesWritten: length };
      done += bytesWritten;
    }
  }

  /** Reads the contiguous part of the file that starts at the log offset `start`. */
  async #readContiguous(start: number): Promise<Buffer> {
    const { at, room } = this.#locate(start);
    const bytes = Buffer.alloc(Math.min(room, this.#stored - start, PIECE_BYTES_MAX));
    const { bytesRead } = (await this.#file?.read(bytes, 0, bytes.length, at)) ?? { bytesRead: 0 };
    return bytes.subarray(0, bytesRead);
  }

  #inMemory(start: number): Buffer {
    const from = start - this.#stored;
    return Buffer.concat(this.#waiting).subarray(from, from + PIECE_BYTES_MAX);
  }

  /** Maps a log offset to a file position and the contiguous space after it. */
  #locate(byte: number): { readonly at: number; readonly room: number } {
    const { headMax, tailMax } = this.#limits;
    if (byte < headMax) return { at: byte, room: headMax - byte };
    const inRing = (byte - headMax) % tailMax;
    return { at: headMax + inRing, room: tailMax - inRing };
  }
}

async function openUnlinkedFile(): Promise<FileHandle> {
  const directory = makeTemporaryDirectory('reeve-log-');
  try {
    return await open(join(directory, 'log'), 'w+', 0o600);
  } finally {
    rmSync(directory, { recursive: true, force: true });
  }
}
