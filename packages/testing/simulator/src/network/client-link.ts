import type { ConnectionId } from '@reeve/replica';
import type { Address, Stream, StreamEnd } from './stream.ts';

/** The member that owns the server side of a client connection. */
export interface ClientLinkOwner {
  readonly id: Address;
  frame(connection: ConnectionId, bytes: Buffer, frame: { readonly start: number; readonly end: number }): void;
  clientGone(connection: ConnectionId): void;
}

const HEADER_BYTES = 4;

/** The server side of a client connection. */
export class ClientLink implements StreamEnd {
  readonly id: ConnectionId;
  readonly #owner: ClientLinkOwner;
  #stream: Stream | undefined;

  constructor(id: ConnectionId, owner: ClientLinkOwner) {
    this.id = id;
    this.#owner = owner;
  }

  get place(): Address {
    return this.#owner.id;
  }

  attach(stream: Stream): void {
    this.#stream = stream;
  }

  take(bytes: Buffer): void {
    for (let at = 0; at < bytes.length;) {
      const start = at + HEADER_BYTES;
      const end = start + bytes.readInt32BE(at);
      this.#owner.frame(this.id, bytes, { start, end });
      at = end;
    }
  }

  over(): void {
    this.close();
    this.#owner.clientGone(this.id);
  }

  send(bytes: Buffer): void {
    this.#stream?.send(bytes);
  }

  /** Closes the connection after the bytes already sent. */
  close(): void {
    this.#stream?.end();
    this.#stream = undefined;
  }
}
