import type { Socket } from 'node:net';
import { TLSSocket } from 'node:tls';
import { codeOf, type Logger, messageOf } from '@reeve/base';
import type { ConnectionId } from '@reeve/replica';
import { FrameSplitter, WireError } from '@reeve/wire';
import { ConnectionStats } from './connection-stats.ts';
import { fourLetterWord, type WordRequest } from './four-letter-words.ts';
import type { Accepted } from './listener.ts';
import type { RateLimitedLog } from './rate-limited-log.ts';
import type { Totals } from './traffic.ts';

/** Unsent output up to this size does not count towards the shared budget. */
const UNREAD_BYTES_FREE = 64 * 1024;
/** Above this much unsent output, the server stops reading the client's requests. */
const UNREAD_BYTES_SOFT = 256 * 1024;
/** Above this much unsent output, the client is disconnected. Watch events accumulate even while reads are paused. */
const UNREAD_BYTES_MAX = 16 * 1024 * 1024;
/** Partial frames up to this size do not count towards the shared budget. Most chunks end in one. */
const HALF_FRAME_BYTES_FREE = 64 * 1024;

/** A deferred frame, `bytes[start, end)`, and its arrival time in milliseconds since the epoch. */
export interface HeldFrame {
  readonly bytes: Buffer;
  readonly start: number;
  readonly end: number;
  readonly sinceMs: number;
}

/** The server side of a client connection. */
export interface ConnectionHost {
  readonly logger: Logger;
  /** The log for client errors. */
  readonly throttledLog: RateLimitedLog;
  readonly frameBytesMax: number;
  /** Statistics across all connections. */
  readonly totals: Totals;
  /** Processes one frame, `bytes[start, end)`. */
  frame(connection: ConnectionId, bytes: Buffer, start: number, end: number): void;
  /** Whether the connection's next frame must be deferred to a later turn. */
  mustWait(connection: ConnectionId): boolean;
  /** Processes a frame that was deferred. */
  heldFrame(connection: ConnectionId, frame: HeldFrame): void;
  /** Resumes requests that were stalled until the client read its earlier responses. */
  resumeStalled(connection: ConnectionId): void;
  answer(word: WordRequest): Promise<string>;
  /** Reports the memory held by a partial frame, or 0 to release it. */
  trackPartialFrame(connection: ClientConnection, bytes: number): void;
  /** Reports the size of the unsent output, or 0 to release it. */
  trackUnsentOutput(connection: ClientConnection, bytes: number): void;
  /** Applies the connection throttle to a handshake. Returns `unknown` if more bytes are needed. */
  handshake(bytes: Buffer): 'admitted' | 'throttled' | 'unknown';
  /** The connection started with a protocol frame instead of a four-letter word. */
  opened(connection: ClientConnection): void;
  closed(connection: ClientConnection): void;
}

/** A client socket. Splits incoming frames, writes responses and applies backpressure. */
export class ClientConnection {
  readonly id: ConnectionId;
  readonly address: string;
  readonly port: number;
  /** The subject of the client's verified certificate. */
  readonly x509: string | undefined;
  readonly transport: 'plain' | 'tls';
  readonly sinceMs = Date.now();
  readonly stats: ConnectionStats;
  /** Whether the connection started with a protocol frame. */
  isOpen = false;
  /** Resolves when the socket is closed. */
  readonly gone: Promise<void>;
  #closing = false;
  #hasPartialFrame = false;
  readonly #socket: Socket;
  readonly #host: ConnectionHost;
  readonly #splitter: FrameSplitter;
  readonly #sink = (bytes: Buffer, start: number, end: number) => this.#take(bytes, start, end);
  /** Frames that were already read when the connection was paused. */
  #held: HeldFrame[] = [];
  #first: Buffer = Buffer.alloc(0);

  constructor(id: ConnectionId, { socket, x509 }: Accepted, host: ConnectionHost) {
    this.id = id;
    this.x509 = x509;
    this.transport = socket instanceof TLSSocket ? 'tls' : 'plain';
    this.address = (socket.remoteAddress ?? '').replace(/^::ffff:/, '');
    this.port = socket.remotePort ?? 0;
    this.#socket = socket;
    this.#host = host;
    this.stats = new ConnectionStats(host.totals);
    this.#splitter = new FrameSplitter(host.frameBytesMax);
    socket.on('data', (chunk: Buffer) => this.#read(chunk));
    socket.on('drain', () => this.#drained());
    socket.on('error', (error) => this.#log(error));
    this.gone = new Promise((resolve) => {
      socket.on('close', () => {
        host.closed(this);
        resolve();
      });
    });
  }

  /** Writes the responses of one turn. */
  send(bytes: Buffer): void {
    if (this.#closing) return;
    const socket = this.#socket;
    this.stats.recordResponses(bytes);
    this.#host.totals.bytesSent += bytes.length;
    if (socket.writableLength > UNREAD_BYTES_MAX) return this.evict('it reads responses too slowly');
    socket.write(bytes);
    const left = socket.writableLength;
    if (left > UNREAD_BYTES_SOFT) socket.pause();
    if (left > UNREAD_BYTES_FREE) this.#host.trackUnsentOutput(this, left);
  }

  /** Processes deferred frames, and resumes reading if there is no backpressure. */
  resume(): void {
    if (this.#closing || this.#socket.writableLength > UNREAD_BYTES_SOFT) return;
    this.#host.resumeStalled(this.id);
    while (this.#held.length > 0 && !this.#host.mustWait(this.id)) {
      const frame = this.#held.shift();
      if (frame !== undefined) this.#host.heldFrame(this.id, frame);
    }
    if (this.#held.length === 0) this.#socket.resume();
  }

  /** Stops reading until `resume`. */
  pause(): void {
    this.#socket.pause();
  }

  /** Closes after flushing pending writes. */
  end(): void {
    this.#closing = true;
    this.#held = [];
    this.#socket.destroySoon();
  }

  /** Closes immediately. */
  destroy(): void {
    this.#closing = true;
    this.#held = [];
    this.#socket.destroy();
  }

  /** Disconnects a client that makes the server buffer too much. */
  evict(why: string): void {
    if (this.#closing) return;
    this.#host.throttledLog.warn({ event: 'client_too_slow', client: this.#name }, `client closed: ${why}`);
    this.destroy();
  }

  #read(chunk: Buffer): void {
    if (this.#closing) return;
    this.#host.totals.bytesReceived += chunk.length;
    try {
      if (this.isOpen) this.#splitter.push(chunk, this.#sink);
      else this.#open(this.#first.length === 0 ? chunk : Buffer.concat([this.#first, chunk]));
      if (this.#hasPartialFrame || this.#splitter.pending > HALF_FRAME_BYTES_FREE) this.#trackPartialFrame();
    } catch (error) {
      if (!(error instanceof WireError)) throw error;
      const facts = { client: this.#name, ...error.facts };
      this.#host.throttledLog.warn({ event: 'client_message_invalid', ...facts }, `client closed: ${error.message}`);
      this.destroy();
    }
  }

  #trackPartialFrame(): void {
    this.#hasPartialFrame = this.#splitter.pending > HALF_FRAME_BYTES_FREE;
    this.#host.trackPartialFrame(this, this.#hasPartialFrame ? this.#splitter.pendingCapacity : 0);
  }

  #drained(): void {
    this.#host.trackUnsentOutput(this, 0);
    this.resume();
  }

  #open(bytes: Buffer): void {
    const word = fourLetterWord(bytes);
    if (word === 'more') {
      this.#first = bytes;
      return;
    }
    if (word !== 'none') {
      void this.#answer(word);
      return;
    }
    const handshake = this.#host.handshake(bytes);
    if (handshake === 'unknown') {
      this.#first = bytes;
      return;
    }
    if (handshake === 'throttled') return this.destroy();
    this.isOpen = true;
    this.#host.opened(this);
    this.#splitter.push(bytes, this.#sink);
  }

  async #answer(word: WordRequest): Promise<void> {
    this.#socket.pause();
    this.#socket.write(await this.#host.answer(word));
    this.end();
  }

  #take(bytes: Buffer, start: number, end: number): void {
    if (this.#closing) return;
    this.stats.recordRequest(bytes, start, end);
    if (this.#held.length === 0 && !this.#host.mustWait(this.id)) return this.#host.frame(this.id, bytes, start, end);
    this.#held.push({ bytes, start, end, sinceMs: Date.now() });
    this.#socket.pause();
  }

  get #name(): string {
    return `${this.address}:${this.port}`;
  }

  #log(error: Error): void {
    this.#host.logger.debug({ client: this.#name, code: codeOf(error) }, `connection lost: ${messageOf(error)}`);
  }
}
