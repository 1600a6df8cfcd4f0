import { connect, isIP, type Socket, type TcpNetConnectOpts } from 'node:net';
import { connect as connectTls } from 'node:tls';
import { messageOf } from '@reeve/base';
import {
  type Codec,
  type ConnectReply,
  type ConnectRequest,
  connectReply,
  connectRequest,
  FrameSplitter,
  ops,
  Reader,
  WireError,
  Writer,
} from '@reeve/wire';
import type { TlsSettings } from './client-options.ts';
import type { Server } from './hosts.ts';
import { waitPatiently } from './session/stall-timers.ts';

/** Buffered bytes are flushed at this size instead of at the end of the event loop iteration. */
const FLUSH_BYTES = 64 * 1024;
/** Backpressure threshold: above this many bytes in the socket's write buffer, requests stay queued. */
const HELD_BYTES_MAX = 1024 * 1024;
/**
 * Operations that accept Reeve's trailing flag. It allows watch events to include znode data, and the answer to a ping
 * to overtake pending writes.
 */
const WITH_FLAG: ReadonlySet<number> = new Set([
  ops.exists.code,
  ops.addWatch.code,
  ops.setWatches2.code,
  ops.ping.code,
]);

interface FrameHeader {
  readonly xid: number;
  readonly code: number;
  readonly trailer?: readonly number[] | undefined;
}

/** The IP addresses and ports of a connection. */
export interface SocketEnds {
  readonly localAddress: string;
  readonly localPort: number;
  readonly remoteAddress: string;
  readonly remotePort: number;
}

/** Callbacks from a connection to its session. */
export interface ConnectionHandler {
  /** The server responded to the connect request. */
  accepted(reply: ConnectReply, connection: Connection): void;
  /** A chunk of data arrived. It may contain several frames. */
  chunk(): void;
  /** A frame arrived after the handshake. The reader is only valid during the call. */
  frame(reader: Reader): void;
  /** The socket is writable again. */
  drained(): void;
  /** The connection ended. Called at most once, and never after `finish`. */
  lost(reason: string, by: DisconnectKind, connection: Connection): void;
}

/**
 * How a connection ended. `server`: the server closed it cleanly. `interruption`: it ended in the middle of an incoming
 * frame, for any reason. `failure`: anything else.
 */
export type DisconnectKind = 'server' | 'failure' | 'interruption';

/** The server sent a frame that matches no request, so the connection is unusable. */
export class ProtocolViolation extends WireError {
  constructor(what: string) {
    super({ code: 'frame_malformed', offset: 0, what });
  }
}

/** One TCP or TLS connection. Performs the handshake, splits incoming frames and coalesces writes. */
export class Connection {
  readonly #socket: Socket;
  readonly #handler: ConnectionHandler;
  readonly #splitter: FrameSplitter;
  readonly #reader = new Reader();
  readonly #writer = new Writer(4_096);
  readonly #requestBytesMax: number;
  #cancelTimeout: () => void = () => undefined;
  #accepted = false;
  /**
   * Whether the server ignores unknown trailing fields. ClickHouse Keeper parses them as the next request. It is
   * recognized by the missing `readOnly` field in its connect response.
   */
  #skipsFields = false;
  #closed = false;
  #flushing = false;

  constructor(
    server: Server,
    settings: {
      readonly hello: ConnectRequest;
      /** The handshake timeout. Evaluated again after DNS resolution, which may add addresses. */
      readonly connectTimeoutMs: () => number;
      readonly requestBytesMax: number;
      readonly replyBytesMax: number;
      readonly tls: TlsSettings | undefined;
    },
    handler: ConnectionHandler,
  ) {
    this.#handler = handler;
    this.#requestBytesMax = settings.requestBytesMax;
    this.#splitter = new FrameSplitter(settings.replyBytesMax);
    const { tls } = settings;
    const { host, port, addresses } = server;
    const target = { host, port, lookup: addresses.lookup, noDelay: true, keepAlive: true };
    const socket = tls === undefined ? connect(target) : connectSecurely(target, tls);
    this.#socket = socket;
    const onTimeout = () => this.#end('timed out waiting for the connect response');
    const waitForAnswer = () => {
      this.#cancelTimeout();
      if (!this.#closed) this.#cancelTimeout = waitPatiently(settings.connectTimeoutMs(), onTimeout);
    };
    waitForAnswer();
    socket.on('lookup', waitForAnswer);
    socket.on('connect', () => addresses.markTried(socket.remoteAddress ?? ''));
    socket.on(tls === undefined ? 'connect' : 'secureConnect', () => this.#sendHello(settings.hello));
    socket.on('data', (chunk: Buffer) => this.#receive(chunk));
    socket.on('drain', () => this.#handler.drained());
    socket.on('error', (error) => this.#end(tls === undefined ? messageOf(error) : tlsReason(error)));
    socket.on('end', () => this.#end('the server closed the connection', 'server'));
    socket.on('close', () => this.#end('the connection was closed'));
  }

  get ends(): SocketEnds {
    const { localAddress = '', localPort = 0, remoteAddress = '', remotePort = 0 } = this.#socket;
    return { localAddress, localPort, remoteAddress, remotePort };
  }

  /** Whether requests can be written. After backpressure, `drained` signals that writing can resume. */
  get writable(): boolean {
    return this.#accepted && !this.#closed && this.#socket.writableLength < HELD_BYTES_MAX;
  }

  /**
   * Buffers a frame, to be flushed by the end of this event loop iteration.
   *
   * @returns the frame size. A frame that exceeds `requestBytesMax` is not written.
   */
  send<T>(header: FrameHeader, codec: Codec<T>, body: T): number {
    const writer = this.#writer;
    const start = writer.beginFrame();
    writer.int(header.xid);
    writer.int(header.code);
    try {
      codec.encode(writer, body);
      if (this.#skipsFields && WITH_FLAG.has(header.code)) writer.bool(true);
      if (this.#skipsFields && header.trailer !== undefined) for (const value of header.trailer) writer.int(value);
    } catch (error) {
      // A partial frame would corrupt the rest of the stream.
      writer.rewind(start);
      throw error;
    }
    writer.endFrame(start);
    const bytes = writer.length - start - 4;
    if (bytes > this.#requestBytesMax) {
      writer.rewind(start);
      return bytes;
    }
    if (writer.length >= FLUSH_BYTES) this.#flush();
    else if (!this.#flushing) {
      this.#flushing = true;
      setImmediate(() => this.#flush());
    }
    return bytes;
  }

  /** Closes the connection after flushing pending writes. No further callbacks are made. */
  finish(): void {
    this.#flush();
    this.#closed = true;
    this.#cancelTimeout();
    if (this.#accepted) this.#socket.destroySoon();
    else this.#socket.destroy();
    // A server that has stopped reading must not keep the process alive.
    this.#socket.unref();
  }

  /** Destroys the connection and reports it as lost. */
  cut(reason: string): void {
    this.#end(reason);
  }

  #flush(): void {
    this.#flushing = false;
    if (this.#closed || this.#writer.length === 0) return;
    this.#socket.write(this.#writer.take());
  }

  #sendHello(hello: ConnectRequest): void {
    const writer = new Writer(64);
    const start = writer.beginFrame();
    connectRequest.encode(writer, hello);
    writer.endFrame(start);
    this.#socket.write(writer.take());
  }

  #receive(chunk: Buffer): void {
    if (this.#closed) return;
    this.#handler.chunk();
    try {
      this.#splitter.push(chunk, this.#takeFrame);
    } catch (error) {
      if (!(error instanceof WireError)) throw error;
      this.#end(error.message);
    }
  }

  readonly #takeFrame = (bytes: Buffer, start: number, end: number): void => {
    if (this.#closed) return;
    const reader = this.#reader.reset(bytes, start, end);
    if (this.#accepted) return this.#handler.frame(reader);
    const reply = connectReply.decode(reader);
    this.#accepted = true;
    this.#skipsFields = reply.readOnly !== undefined;
    this.#cancelTimeout();
    this.#handler.accepted({ ...reply, password: reply.password === null ? null : Buffer.from(reply.password) }, this);
  };

  #end(reason: string, by: DisconnectKind = 'failure'): void {
    if (this.#closed) return;
    this.#closed = true;
    this.#cancelTimeout();
    this.#socket.destroy();
    this.#handler.lost(reason, this.#splitter.pending > 0 ? 'interruption' : by, this);
  }
}

/** Extracts a short reason from a verbose OpenSSL error. */
function tlsReason(error: Error & { readonly reason?: string; readonly syscall?: string }): string {
  return error.syscall === undefined ? `TLS failed: ${error.reason ?? messageOf(error)}` : messageOf(error);
}

/** Opens a TLS connection and verifies the server certificate against the host name. */
function connectSecurely(target: TcpNetConnectOpts, { secureContext, servername }: TlsSettings): Socket {
  const { host = '' } = target;
  const name = servername ?? (isIP(host) === 0 ? host : undefined);
  const socket = connectTls({ ...target, secureContext, ...(name === undefined ? {} : { servername: name }) });
  return socket.setNoDelay(true).setKeepAlive(true);
}
