import type { Socket } from 'node:net';
import { setTimeout } from '@reeve/base/timers';
import type { LinkId, MemberId, OutgoingSnapshot } from '@reeve/zab';
import type { RateLimitedLog } from '../rate-limited-log.ts';
import { LinkOutput, type SnapshotFrames } from './link-output.ts';
import { type LinkFacts, LinkTraffic } from './link-traffic.ts';
import { type InvalidInput, MessageReader } from './message-reader.ts';
import type { AuthenticatedPeer } from './run-handshake.ts';

/** How long a closing link waits for its output to flush. */
const DRAIN_MS_MAX = 1_000;

/** Callbacks and limits of a link. */
export interface LinkHost {
  readonly throttledLog: RateLimitedLog;
  readonly frames: SnapshotFrames;
  readonly frameBytesMax: number;
  /** Above this many unsent bytes, besides its largest write, the link is closed. */
  readonly backlogBytesMax: number;
  /** Processes one frame, `bytes[start, end)`. */
  message(link: Link, bytes: Buffer, range: { readonly start: number; readonly end: number }): void;
  /** Called for a chunk that completes no message. */
  receiving(link: Link): void;
  /** Called before the link is closed because of its input. */
  invalid(peer: MemberId, error: InvalidInput): void;
  /** Called once the link is closed. */
  closed(link: Link): void;
}

/** The framed connection between a learner and its leader. */
export class Link {
  readonly id: LinkId;
  readonly peer: MemberId;
  readonly origin: 'dialled' | 'accepted';
  readonly #socket: Socket;
  readonly #host: LinkHost;
  readonly #output: LinkOutput;
  readonly #reader: MessageReader;
  readonly #sinceMs = Date.now();
  readonly #traffic = new LinkTraffic();
  readonly #sink = (bytes: Buffer, start: number, end: number): void => {
    this.#traffic.received += 1;
    if (!this.#isClosing) this.#host.message(this, bytes, { start, end });
  };
  #isClosing = false;
  /** A leader writes its history at once. If that alone could close the link, every synchronization would fail. */
  #largestWriteBytes = 0;

  constructor(
    { peer, socket, framing }: AuthenticatedPeer,
    { id, origin }: { readonly id: LinkId; readonly origin: Link['origin'] },
    host: LinkHost,
  ) {
    this.id = id;
    this.peer = peer;
    this.origin = origin;
    this.#socket = socket;
    this.#host = host;
    this.#output = new LinkOutput(socket, framing, host.frames);
    this.#reader = new MessageReader(framing, host.frameBytesMax, this.#sink);
    // A half-closed link is useless, so discard any unsent output.
    socket.on('error', () => {}).on('end', () => this.destroy());
    socket.on('close', () => {
      this.#isClosing = true;
      this.#output.drop();
      host.closed(this);
    });
    socket.on('data', (chunk: Buffer) => this.#read(chunk));
  }

  get facts(): LinkFacts {
    const { remoteAddress: address = '', remotePort: port = 0 } = this.#socket;
    return {
      peer: this.peer,
      origin: this.origin,
      address,
      port,
      sinceMs: this.#sinceMs,
      traffic: this.#traffic,
      waitingWrites: this.#output.waiting,
      waitingBytes: this.#output.backlogBytes,
    };
  }

  /** Starts reading, beginning with the bytes that followed the handshake. */
  start(rest: Buffer): void {
    if (rest.length > 0) this.#read(rest);
    this.#socket.resume();
  }

  /** Sends messages, inserting the snapshot at its offset. */
  send(bytes: Buffer, snapshot: OutgoingSnapshot | undefined): void {
    if (this.#isClosing) return;
    this.#traffic.sent += 1;
    this.#largestWriteBytes = Math.max(this.#largestWriteBytes, bytes.length);
    this.#output.send(bytes, snapshot);
    const { backlogBytes } = this.#output;
    const { backlogBytesMax, throttledLog } = this.#host;
    if (backlogBytes - this.#largestWriteBytes <= backlogBytesMax) return;
    throttledLog.warn(
      { event: 'member_too_slow', member: this.peer, backlogBytes, backlogBytesMax },
      'disconnected a member that reads too slowly; it can reconnect and resynchronize',
    );
    this.destroy();
  }

  /** Stops reading until `resume`. */
  pause(): void {
    this.#socket.pause();
  }

  resume(): void {
    if (!this.#isClosing) this.#socket.resume();
  }

  /** Closes after flushing, or immediately if a snapshot is in progress. */
  end(): void {
    if (!this.#output.isFlushed) return this.destroy();
    this.#isClosing = true;
    const timer = setTimeout(() => this.#socket.destroy(), DRAIN_MS_MAX);
    this.#socket.once('close', () => clearTimeout(timer));
    this.#socket.destroySoon();
  }

  /** Closes immediately. */
  destroy(): void {
    this.#isClosing = true;
    this.#output.drop();
    this.#socket.destroy();
  }

  #read(chunk: Buffer): void {
    if (this.#isClosing) return;
    const { received } = this.#traffic;
    const error = this.#reader.push(chunk);
    if (error !== undefined) {
      this.#host.invalid(this.peer, error);
      return this.destroy();
    }
    if (received === this.#traffic.received) this.#host.receiving(this);
  }
}
