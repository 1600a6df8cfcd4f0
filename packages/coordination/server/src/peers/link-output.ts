import type { Socket } from 'node:net';
import { Writer } from '@reeve/wire';
import type { OutgoingSnapshot, SnapshotSource } from '@reeve/zab';
import type { Checksums } from './checksums.ts';

/** Maximum time spent serializing a snapshot per event loop iteration. */
const TIME_SLICE_MS = 5;
/** Snapshot bytes per socket write. */
const PORTION_BYTES = 256 * 1024;
/** A snapshot pauses at this many unsent bytes. It must exceed the socket's high-water mark, so that `drain` fires. */
const WINDOW_BYTES = 1024 * 1024;

/** Encodes the frames of a snapshot transfer. */
export interface SnapshotFrames {
  writeSlice(writer: Writer, slice: Buffer): void;
  writeSnapshotEnd(writer: Writer, lastZxidSeen: number): void;
}

interface SnapshotTransfer {
  readonly source: SnapshotSource;
  readonly slices: Iterator<Buffer>;
}

/**
 * The ordered output of a link. Messages are written immediately. A snapshot is streamed with backpressure in time
 * slices, and later messages queue behind it.
 */
export class LinkOutput {
  readonly #socket: Socket;
  readonly #framing: Checksums;
  readonly #frames: SnapshotFrames;
  readonly #queue: (Buffer | SnapshotTransfer)[] = [];
  #queuedBytes = 0;
  #resumeTimer: NodeJS.Immediate | undefined;
  readonly #pump = () => this.#send();

  constructor(socket: Socket, framing: Checksums, frames: SnapshotFrames) {
    this.#socket = socket;
    this.#framing = framing;
    this.#frames = frames;
    socket.on('drain', this.#pump);
  }

  /** Unsent bytes. Only the serialized part of a snapshot counts. */
  get backlogBytes(): number {
    return this.#queuedBytes + this.#socket.writableLength;
  }

  /** The number of queued writes and snapshots. */
  get waiting(): number {
    return this.#queue.length;
  }

  /** Whether everything has been handed to the socket. */
  get isFlushed(): boolean {
    return this.#queue.length === 0;
  }

  /** Sends messages, inserting the snapshot at its offset. */
  send(bytes: Buffer, snapshot: OutgoingSnapshot | undefined): void {
    if (snapshot === undefined) this.#enqueue(bytes);
    else {
      const { after, source } = snapshot;
      this.#enqueue(bytes.subarray(0, after));
      this.#queue.push({ source, slices: source.slices[Symbol.iterator]() });
      this.#enqueue(bytes.subarray(after));
    }
    this.#send();
  }

  /** Discards all queued output. */
  drop(): void {
    if (this.#resumeTimer !== undefined) clearImmediate(this.#resumeTimer);
    for (const waiting of this.#queue.splice(0)) if (!Buffer.isBuffer(waiting)) waiting.slices.return?.();
    this.#queuedBytes = 0;
  }

  #enqueue(bytes: Buffer): void {
    if (bytes.length === 0) return;
    this.#queue.push(bytes);
    this.#queuedBytes += bytes.length;
  }

  #send(): void {
    for (let next = this.#queue[0]; next !== undefined; next = this.#queue[0]) {
      if (Buffer.isBuffer(next)) {
        this.#queuedBytes -= next.length;
        this.#socket.write(this.#framing.wrap(next));
      } else if (this.#streamSnapshot(next) === 'not_yet') return;
      this.#queue.shift();
    }
  }

  #streamSnapshot({ source, slices }: SnapshotTransfer): 'done' | 'not_yet' {
    const untilMs = performance.now() + TIME_SLICE_MS;
    while (this.#socket.writableLength < WINDOW_BYTES) {
      if (performance.now() >= untilMs) {
        this.#yield();
        return 'not_yet';
      }
      const writer = new Writer(PORTION_BYTES);
      let slice = slices.next();
      for (; slice.done !== true; slice = slices.next()) {
        this.#frames.writeSlice(writer, slice.value);
        if (writer.length >= PORTION_BYTES || performance.now() >= untilMs) break;
      }
      if (slice.done === true) this.#frames.writeSnapshotEnd(writer, source.lastZxidSeen());
      this.#socket.write(this.#framing.wrap(writer.take()));
      if (slice.done === true) return 'done';
    }
    return 'not_yet';
  }

  #yield(): void {
    if (this.#resumeTimer !== undefined) return;
    this.#resumeTimer = setImmediate(() => {
      this.#resumeTimer = undefined;
      this.#send();
    });
  }
}
