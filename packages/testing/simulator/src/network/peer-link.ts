import { Writer } from '@reeve/wire';
import type { LinkId, OutgoingSnapshot } from '@reeve/zab';
import { writeSlice, writeSnapshotEnd } from '@reeve/zab';
import type { Timeline } from '../timeline.ts';
import type { Address, Stream, StreamEnd } from './stream.ts';

/** The member that owns this end of a link. */
export interface LinkOwner {
  readonly id: Address;
  readonly timeline: Timeline;
  /** The delay between two slices of a snapshot. */
  slicePauseMs(): number;
  message(link: LinkId, bytes: Buffer, frame: { readonly start: number; readonly end: number }): void;
  linkClosed(link: LinkId): void;
}

const HEADER_BYTES = 4;

/** One end of a stream between members. It splits the stream into messages, and sends snapshots slice by slice. */
export class PeerLink implements StreamEnd {
  readonly id: LinkId;
  /** The member at the other end. */
  readonly peer: Address;
  readonly #owner: LinkOwner;
  #stream: Stream | undefined;
  #largestWriteBytes = 0;
  /** Messages that are queued behind a snapshot. */
  #waiting: { readonly bytes: Buffer; readonly snapshot: OutgoingSnapshot | undefined }[] | undefined;

  constructor(id: LinkId, peer: Address, owner: LinkOwner) {
    this.id = id;
    this.peer = peer;
    this.#owner = owner;
  }

  get place(): Address {
    return this.#owner.id;
  }

  /** Bytes that the peer has not received yet, besides the largest write, as the server counts them. */
  get backlogBytes(): number {
    const waiting = (this.#waiting ?? []).reduce((sum, { bytes }) => sum + bytes.length, 0);
    return waiting + (this.#stream?.backlogBytes ?? 0) - this.#largestWriteBytes;
  }

  attach(stream: Stream): void {
    this.#stream = stream;
  }

  take(bytes: Buffer): void {
    for (let at = 0; at < bytes.length;) {
      const start = at + HEADER_BYTES;
      const end = start + bytes.readInt32BE(at);
      this.#owner.message(this.id, bytes, { start, end });
      at = end;
    }
  }

  over(): void {
    this.close();
  }

  /** Sends messages, with an optional snapshot between them. */
  send(bytes: Buffer, snapshot: OutgoingSnapshot | undefined): void {
    this.#largestWriteBytes = Math.max(this.#largestWriteBytes, bytes.length);
    if (this.#waiting !== undefined) this.#waiting.push({ bytes, snapshot });
    else if (snapshot === undefined) this.#stream?.send(bytes);
    else this.#begin(bytes, snapshot);
  }

  /** Closes the link after the bytes already sent, and notifies the owner at once. */
  close(): void {
    const stream = this.#stream;
    if (stream === undefined) return;
    this.#stream = undefined;
    stream.end();
    this.#owner.linkClosed(this.id);
  }

  #begin(bytes: Buffer, { after, source }: OutgoingSnapshot): void {
    if (after > 0) this.#stream?.send(bytes.subarray(0, after));
    this.#waiting = after < bytes.length ? [{ bytes: bytes.subarray(after), snapshot: undefined }] : [];
    const slices = source.slices[Symbol.iterator]();
    const next = (): void => {
      if (this.#stream === undefined) return;
      const slice = slices.next();
      const writer = new Writer();
      if (slice.done === true) writeSnapshotEnd(writer, source.lastZxidSeen());
      else writeSlice(writer, slice.value);
      this.#stream.send(writer.take());
      if (slice.done === true) this.#resume();
      else this.#owner.timeline.after(this.#owner.slicePauseMs(), next);
    };
    this.#owner.timeline.after(this.#owner.slicePauseMs(), next);
  }

  #resume(): void {
    const waiting = this.#waiting ?? [];
    this.#waiting = undefined;
    for (const { bytes, snapshot } of waiting) this.send(bytes, snapshot);
  }
}
