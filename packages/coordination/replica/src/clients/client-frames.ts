import { unreachable } from '@reeve/base';
import type { Tree } from '@reeve/tree';
import { type Codec, connectRequest, NO_SESSION, ops, Reader, type RequestOf, WireError, Writer } from '@reeve/wire';
import type { Authenticator } from '../auth/authenticator.ts';
import type { ReplicaEvent } from '../event.ts';
import type { ReplicaOptions } from '../options.ts';
import type { Outbox } from '../outbox.ts';
import type { Sessions } from '../sessions.ts';
import type { ClientService } from './client-service.ts';
import type { Connection, Question } from './connection.ts';
import type { Connections } from './connections.ts';
import type { ReplyOrder } from './reply-order.ts';
import { findOperation, isThrottled, type Operation } from './routes.ts';

type FrameEvent = Extract<ReplicaEvent, { kind: 'frame' | 'late_frame' }>;

export interface ClientFramesOptions {
  readonly options: ReplicaOptions;
  readonly tree: Tree;
  readonly sessions: Sessions;
  readonly connections: Connections;
  readonly order: ReplyOrder;
  readonly outbox: Outbox;
  readonly authenticator: Authenticator;
}

/** Decodes client frames and dispatches each request by its operation. */
export class ClientFrames {
  /** The current service. Undefined while this member serves no clients. */
  service: ClientService | undefined;
  /** `closed` on a leader that serves only its learners. */
  admission: 'open' | 'closed' = 'open';
  /** Bytes received since the last storage acknowledgement in buffers that hold waiting requests. */
  waitingBytes = 0;
  /** The buffer counted last. A waiting request retains the whole buffer it arrived in. */
  #counted: Buffer | undefined;
  readonly #parts: ClientFramesOptions;
  readonly #reader = new Reader();

  constructor(parts: ClientFramesOptions) {
    this.#parts = parts;
  }

  take(event: FrameEvent): void {
    const connection = this.#parts.connections.get(event.connection);
    if (connection === undefined) return;
    connection.received += 1;
    if (connection.phase === 'open') this.#request(connection, event);
    else if (connection.phase === 'greeting') this.#handshake(connection, event);
    else if (connection.phase === 'proving') this.#unauthenticated(connection, event);
    if (connection.waiting.length > 0 && event.bytes !== this.#counted) this.#count(event.bytes);
  }

  /** Submits the will of a broken connection as its last request, so that the usual checks and the order of writes apply. */
  executeWill(connection: Connection): void {
    if (connection.will === undefined || connection.phase !== 'open') return;
    const request = { ...connection.will, version: -1 };
    const writer = new Writer();
    writer.int(0);
    writer.int(ops.setData.code);
    ops.setData.request.encode(writer, request);
    const bytes = writer.take();
    const decoded = ops.setData.request.decode(this.#reader.reset(bytes, REQUEST_HEAD_BYTES, bytes.length));
    this.service?.write(
      connection,
      { xid: 0, op: 'setData', request: decoded },
      { bytes, start: 0, end: bytes.length },
    );
  }

  #count(bytes: Buffer): void {
    this.#counted = bytes;
    this.waitingBytes += bytes.length;
  }

  /** A connection that must authenticate may only send auth and SASL requests. */
  #unauthenticated(connection: Connection, event: FrameEvent): void {
    const { bytes, start, end } = event;
    if (end - start < REQUEST_HEAD_BYTES) return this.#parts.connections.close(connection);
    const by = findOperation(bytes.readInt32BE(start + 4))?.route.by;
    if (by === 'auth' || by === 'sasl') this.#request(connection, event);
    else this.#parts.authenticator.demand(connection, bytes.readInt32BE(start));
  }

  /** Rejects a request that waited too long, in reply order. Operations that are never throttled run anyway. */
  takeLate(event: FrameEvent): void {
    const { bytes, start, end } = event;
    const connection = this.#parts.connections.get(event.connection);
    const isRequest = connection?.phase === 'open' && end - start >= REQUEST_HEAD_BYTES;
    const operation = isRequest ? findOperation(bytes.readInt32BE(start + 4)) : undefined;
    if (connection === undefined || operation === undefined) return this.take(event);
    if (!isThrottled(operation.route)) return this.take(event);
    connection.received += 1;
    if (connection.session !== undefined) this.#parts.sessions.touch(connection.session);
    this.#parts.order.serve(connection, {
      kind: 'refusal',
      xid: bytes.readInt32BE(start),
      error: 'throttled_op',
      next: 'stay',
    });
  }

  #handshake(connection: Connection, { bytes, start, end }: FrameEvent): void {
    const service = this.admission === 'open' ? this.service : undefined;
    const request = tryDecode(connectRequest, this.#reader.reset(bytes, start, end));
    // Disconnect a client that has seen a later zxid, or finds no service, so that it tries another server.
    const canServe =
      service !== undefined && request !== undefined && request.lastZxidSeen <= this.#parts.tree.lastZxid;
    if (!canServe) return this.#parts.connections.close(connection);
    connection.client = request.readOnly === undefined ? 'before 3.4' : 'current';
    const { sessionTimeoutMinMs, sessionTimeoutMaxMs } = this.#parts.options;
    const timeoutMs = Math.min(Math.max(request.timeoutMs, sessionTimeoutMinMs), sessionTimeoutMaxMs);
    if (request.sessionId === NO_SESSION) service.open(connection, request, timeoutMs);
    else service.reopen(connection, request, timeoutMs);
  }

  #request(connection: Connection, frame: FrameEvent): void {
    const { bytes, start, end } = frame;
    if (connection.session !== undefined) this.#parts.sessions.touch(connection.session);
    const reader = this.#reader.reset(bytes, start, end);
    if (reader.remaining < REQUEST_HEAD_BYTES) return this.#parts.connections.close(connection);
    const xid = reader.int();
    const operation = findOperation(reader.int());
    if (operation === undefined) return this.#parts.order.refuseAndLeave(connection, xid);
    const request = tryDecode(operation.request, reader);
    if (request !== undefined) {
      return this.#dispatch(connection, { xid, op: operation.op, request }, { frame, route: operation.route });
    }
    this.#parts.order.serve(connection, { kind: 'refusal', xid, error: 'marshalling_error', next: 'stay' });
  }

  #dispatch(
    connection: Connection,
    asked: Pick<Question, 'xid' | 'op' | 'request'>,
    { frame, route }: { readonly frame: FrameEvent; readonly route: Operation['route'] },
  ): void {
    const { xid, op, request } = asked;
    if (op === 'exists' && !acceptWill(connection, request as RequestOf<'exists'>))
      return this.#parts.order.serve(connection, { kind: 'refusal', xid, error: 'bad_arguments', next: 'stay' });
    switch (route.by) {
      case 'read':
      case 'watch':
      case 'ping': {
        const question = { kind: 'question', xid, op, request, requester: connection.snapshotIdentity() } as const;
        // Reeve's client appends a flag to its pings, so that it can tell a slow server from a silent one.
        const isUrgent = route.by === 'ping' && frame.end - frame.start > REQUEST_HEAD_BYTES;
        const { order } = this.#parts;
        return isUrgent ? order.overtake(connection, question) : order.serve(connection, question);
      }
      case 'write':
        return this.service?.write(connection, asked, frame);
      case 'sync':
        acceptMute(connection, request as RequestOf<'sync'>);
        acceptPace(connection, request as RequestOf<'sync'>, this.#parts.outbox);
        return this.service?.sync(connection, xid, request as RequestOf<'sync'>);
      case 'close':
        return this.service?.close(connection, xid);
      case 'auth':
        return this.#parts.authenticator.auth(connection, xid, request as RequestOf<'auth'>);
      case 'sasl':
        return this.#parts.authenticator.sasl(connection, xid, request as RequestOf<'sasl'>);
      case 'nobody':
        return this.#parts.order.refuseAndLeave(connection, xid);
      default:
        return unreachable(route);
    }
  }
}

/** The request header: xid and opcode. */
const REQUEST_HEAD_BYTES = 8;

/** The maximum size of a will with its path. Every connection may hold one. */
const WILL_BYTES_MAX = 64 * 1024;

/** Stores the request's will, if it has one. Returns false if it is too large. */
function acceptWill(connection: Connection, { path, will }: RequestOf<'exists'>): boolean {
  if (will === undefined || will === null) return true;
  if (path.length + will.length > WILL_BYTES_MAX) return false;
  // Copied, because a slice would retain the whole buffer that it arrived in.
  connection.will = { path, data: Buffer.from(will) };
  return true;
}

/** Each event is compared with all rules of its connection. */
const MUTE_RULES_MAX = 8;

function acceptMute(connection: Connection, { path, mutedDepth: depth }: RequestOf<'sync'>): void {
  if (depth === undefined || depth < 0) return;
  const prefix = path === '/' ? path : `${path}/`;
  const others = connection.muted.filter((rule) => rule.prefix !== prefix);
  connection.muted = depth > 0 ? [...others, { prefix, depth }].slice(-MUTE_RULES_MAX) : others;
}

/** The longest that a client can have its events held back. */
const PACE_MS_MAX = 100;

function acceptPace({ id }: Connection, { paceMs }: RequestOf<'sync'>, outbox: Outbox): void {
  if (paceMs !== undefined) outbox.paces.set(id, Math.min(Math.max(0, paceMs), PACE_MS_MAX));
}

function tryDecode<T>(codec: Codec<T>, reader: Reader): T | undefined {
  try {
    return codec.decode(reader);
  } catch (error) {
    if (error instanceof WireError) return undefined;
    throw error;
  }
}
