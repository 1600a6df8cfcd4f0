import type { Socket } from 'node:net';
import { TLSSocket } from 'node:tls';
import { codeOf, type Logger, messageOf } from '@reeve/base';
import { setTimeout } from '@reeve/base/timers';
import type { ConnectionId } from '@reeve/replica';
import { FrameSplitter, ops, WireError } from '@reeve/wire';
import type { Accepted } from './listener.ts';
import { ConnectionStats } from './monitoring/connection-stats.ts';
import { fourLetterWord, type WordRequest } from './monitoring/four-letter-words.ts';
import type { Totals } from './monitoring/traffic.ts';
import type { RateLimitedLog } from './rate-limited-log.ts';

/** Unsent output up to this size does not count towards the shared budget. */
const UNREAD_BYTES_FREE = 64 * 1024;
/** Above this much unsent output, the server stops reading the client's requests. */
const UNREAD_BYTES_SOFT = 256 * 1024;
/** Above this much unsent output, the client is disconnected. Watch events accumulate even while reads are paused. */
const UNREAD_BYTES_MAX = 16 * 1024 * 1024;
/** Partial frames up to this size do not count towards the shared budget. Most chunks end in one. */
const HALF_FRAME_BYTES_FREE = 64 * 1024;
/** Once a request has been deferred for this long, the server reads ahead to find the pings behind it. */
const READ_AHEAD_AFTER_MS = 250;
/** Reeve's client has at most 2 MiB of requests in flight, in at most 2,048 frames. */
const READ_AHEAD_BYTES_MAX = 3 * 1024 * 1024;
/** What a deferred frame counts in addition to its bytes. */
const HELD_FRAME_OVERHEAD_BYTES = 256;
/** The events of a paced connection are sent early at this size. */
const PACED_BYTES_MAX = 32 * 1024;
/** A ping is an xid and an opcode. Reeve's client appends a flag. */
const PING = { opcodeOffset: 4, bytesMin: 8, bytesMax: 9 } as const;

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
  /** Renews the session of a client that is active, although none of its requests has been processed. */
  heard(connection: ConnectionId): void;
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
  #heldBytes = 0;
  /** While it reads ahead, the size of `#held` at which the connection is paused again. Otherwise 0. */
  #readAheadBytes = 0;
  /** Whether part of a frame has arrived since the last `keepAlive`. */
  #isUploading = false;
  #first: Buffer = Buffer.alloc(0);
  #paceMs = 0;
  /** Set while the socket is corked, so that events accumulate in it. */
  #paceTimer: NodeJS.Timeout | undefined;
  #pacedAtMs = 0;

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
    if (this.#paceMs > 0) this.#applyPace(bytes);
    this.stats.recordResponses(bytes);
    this.#host.totals.bytesSent += bytes.length;
    if (socket.writableLength > UNREAD_BYTES_MAX) return this.evict('it reads responses too slowly');
    socket.write(bytes);
    const left = socket.writableLength;
    if (left > UNREAD_BYTES_SOFT && this.#readAheadBytes === 0) socket.pause();
    if (left > UNREAD_BYTES_FREE) this.#host.trackUnsentOutput(this, left);
  }

  /** Sends watch events at most once per interval, unless a request awaits its response. 0 sends them at once. */
  pace(intervalMs: number): void {
    this.#paceMs = intervalMs;
    this.#uncork();
  }

  #applyPace(bytes: Buffer): void {
    if (this.stats.isAwaited || this.#socket.writableLength + bytes.length > PACED_BYTES_MAX) return this.#uncork();
    if (this.#paceTimer !== undefined) return;
    const nowMs = performance.now();
    const waitMs = this.#pacedAtMs + this.#paceMs - nowMs;
    if (waitMs <= 0) this.#pacedAtMs = nowMs;
    else {
      this.#socket.cork();
      this.#paceTimer = setTimeout(this.#uncork, waitMs);
    }
  }

  readonly #uncork = (): void => {
    if (this.#paceTimer === undefined) return;
    clearTimeout(this.#paceTimer);
    this.#paceTimer = undefined;
    this.#pacedAtMs = performance.now();
    this.#socket.uncork();
  };

  /** Processes deferred frames, and resumes reading if there is no backpressure. */
  resume(): void {
    if (this.#closing || this.#socket.writableLength > UNREAD_BYTES_SOFT) return;
    this.#host.resumeStalled(this.id);
    while (this.#held.length > 0 && !this.#host.mustWait(this.id)) {
      const frame = this.#held.shift();
      if (frame === undefined) break;
      this.#heldBytes -= measureHeld(frame);
      this.#host.heldFrame(this.id, frame);
    }
    if (this.#held.length > 0) return;
    this.#readAheadBytes = 0;
    this.#socket.resume();
  }

  /** The memory of the deferred frames. */
  get heldBytes(): number {
    return this.#heldBytes;
  }

  /**
   * Keeps the session of a client whose pings are stuck: behind its own large request, behind requests that a congested
   * server defers, or because the client is still receiving earlier responses. In the last two cases the server reads
   * ahead, and answers the pings out of turn. Call it periodically.
   *
   * @param spareBytes how much more memory the deferred frames may take
   * @returns how much of that the connection may use
   */
  keepAlive(nowMs: number, spareBytes: number): number {
    const isBackedUp = this.#socket.writableLength > UNREAD_BYTES_SOFT;
    const isStuck = nowMs - (this.#held[0]?.sinceMs ?? nowMs) >= READ_AHEAD_AFTER_MS;
    if (this.#closing || !this.isOpen) return 0;
    // A client that does not read its responses may be frozen, so it has to show a ping.
    if (this.#isUploading || (isStuck && !isBackedUp)) this.#host.heard(this.id);
    this.#isUploading = false;
    if (!isStuck && !isBackedUp) return 0;
    if (this.#readAheadBytes === 0) this.#answerHeldPings();
    const grantedBytes = Math.max(0, Math.min(spareBytes, READ_AHEAD_BYTES_MAX - this.#heldBytes));
    this.#readAheadBytes = this.#heldBytes + grantedBytes;
    if (grantedBytes > 0) this.#socket.resume();
    return grantedBytes;
  }

  #answerHeldPings(): void {
    const pings = this.#held.filter(isPing);
    if (pings.length > 0) this.#held = this.#held.filter((frame) => !isPing(frame));
    for (const ping of pings) {
      this.#heldBytes -= measureHeld(ping);
      this.#host.frame(this.id, ping.bytes, ping.start, ping.end);
    }
  }

  /** Stops reading until `resume`. */
  pause(): void {
    this.#socket.pause();
  }

  /** Closes after flushing pending writes. */
  end(): void {
    this.#closing = true;
    this.#held = [];
    this.#uncork();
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
      if (this.#splitter.pending > 0) this.#isUploading = true;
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
    const isReadingAhead = this.#readAheadBytes > 0;
    const isDue = isReadingAhead
      ? isPing({ bytes, start, end })
      : this.#held.length === 0 && !this.#host.mustWait(this.id);
    if (isDue) return this.#host.frame(this.id, bytes, start, end);
    const frame = { bytes, start, end, sinceMs: Date.now() };
    this.#held.push(frame);
    this.#heldBytes += measureHeld(frame);
    if (this.#heldBytes >= this.#readAheadBytes) this.#socket.pause();
  }

  get #name(): string {
    return `${this.address}:${this.port}`;
  }

  #log(error: Error): void {
    this.#host.logger.debug({ client: this.#name, code: codeOf(error) }, `connection lost: ${messageOf(error)}`);
  }
}

function measureHeld({ start, end }: HeldFrame): number {
  return end - start + HELD_FRAME_OVERHEAD_BYTES;
}

function isPing({ bytes, start, end }: Omit<HeldFrame, 'sinceMs'>): boolean {
  const fits = end - start >= PING.bytesMin && end - start <= PING.bytesMax;
  return fits && bytes.readInt32BE(start + PING.opcodeOffset) === ops.ping.code;
}
