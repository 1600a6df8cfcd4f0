import { invariant, unreachable } from '@reeve/base';
import {
  type AccessList,
  type ApplyObserver,
  apply,
  type ChangeType,
  openList,
  type Pressure,
  permits,
  read,
  type Tree,
  type Watches,
  type Znode,
} from '@reeve/tree';
import {
  ERRORS,
  type ErrorName,
  type OpName,
  OWNER_LOGIN_VERSION,
  ops,
  PERMISSIONS,
  type RequestOf,
  type SessionId,
  Writer,
} from '@reeve/wire';
import { Backups, isBackupPath } from '../backups.ts';
import type { ConnectionId } from '../event.ts';
import type { Outbox } from '../outbox.ts';
import type { Barrier, Connection, Proposal, Question, Refusal } from './connection.ts';
import type { Connections } from './connections.ts';
import {
  beginReply,
  type ConnectResponse,
  rejectedConnect,
  writeConnectResponse,
  writeErrorReply,
  writeNotification,
  writeOutcome,
  writePartResult,
} from './replies.ts';
import { routes } from './routes.ts';
import { addWatch, lookUpWatch, setWatches, type WatchContext, type WatchOp } from './watch-requests.ts';

export interface ReplyWriterOptions {
  /** Whether clients can log in as the owner of the data directory. */
  readonly hasOwner: boolean;
  readonly tree: Tree;
  readonly pressure: Pressure;
  readonly watches: Watches;
  readonly outbox: Outbox;
  readonly connections: Connections;
  readonly sessionPassword: (session: SessionId) => Buffer;
}

/** The error reply to a client that is about to be disconnected for failing authentication. */
export interface Denial {
  readonly xid: number;
  readonly op: 'sasl' | 'other';
  readonly error: 'auth_failed' | 'session_closed_require_sasl_auth';
}

/** Notification bytes per turn above which further recipients are disconnected. */
const NOTIFICATION_BYTES_MAX = 256 * 1024 * 1024;

/** An event carries the znode's content only if neither the data nor the connection's output this turn exceeds this. */
const EVENT_CONTENT_BYTES_MAX = 4096;
/** The output limit for the update of a znode that has a persistent watch of its own, whose owner would read it next. */
const FOLLOWED_OUTPUT_BYTES_MAX = 256 * 1024;

/** Writes replies and notifications into each connection's output buffer. */
export class ReplyWriter {
  readonly #parts: ReplyWriterOptions;
  /** The results of the multi that is being applied. */
  readonly #results = new Writer();
  /** The current change's notification, without and with content. Encoded once for all watchers. */
  readonly #notification = new Writer(256);
  readonly #fullNotification = new Writer(256);
  readonly #observer: ApplyObserver;
  readonly #backups: Backups;
  #applying: Proposal | undefined;
  /** The ACL of the znode whose change is being delivered. */
  #changedAcl: AccessList = openList;

  constructor(parts: ReplyWriterOptions) {
    this.#parts = parts;
    this.#backups = new Backups(parts.tree);
    const { watches } = parts;
    this.#observer = {
      replaying: false,
      get watching() {
        return watches.size > 0;
      },
      changed: (type, path, acl) => this.#changed(type, path, acl),
      partApplied: (part, position) => {
        const op = this.#applying?.parts[position];
        if (op !== undefined) writePartResult(this.#results, parts.tree, op, part);
      },
    };
  }

  /** Applies a committed transaction and writes its notifications, which precede any reply that shows the change. */
  apply(proposal: Proposal): void {
    this.#applying = proposal;
    this.#results.clear();
    apply(this.#parts.tree, proposal, proposal.txn, this.#observer);
    this.#backups.applied(proposal);
  }

  /** Answers the write that was applied last. */
  outcome(connection: Connection, proposal: Proposal): void {
    writeOutcome(this.#writer(connection), this.#parts.tree, proposal, this.#results);
  }

  /** Writes an error reply for a request that was not processed. */
  refusal(connection: Connection, { xid, error }: Refusal): void {
    // As in ZooKeeper, the reply to an unknown operation has no zxid.
    const zxid = error === 'unimplemented' ? -1 : this.#parts.tree.lastZxid;
    writeErrorReply(this.#writer(connection), { xid, zxid }, error);
  }

  /** Answers a request from local state. Returns the size of the connection's output in this turn so far. */
  question(connection: Connection, { op, xid, request, requester }: Question): number {
    const writer = this.#writer(connection);
    const { tree, watches } = this.#parts;
    const { capacityBytes } = this.#parts.pressure;
    if (acceptsEventContent(op, request)) connection.events = 'with_content';
    const start = this.#writeMissedEvents(connection, op, request, writer);
    const frame = beginReply(writer, xid, tree.lastZxid);
    const route = routes[op];
    let refused: ErrorName | undefined;
    const path = op === 'getData' ? (request as RequestOf<'getData'>).path : '';
    if (isBackupPath(path))
      refused = this.#backups.answer({ connection, path, identities: requester.identities }, writer);
    else if (route.by === 'read')
      refused = read({ tree, watches, requester, writer, capacityBytes }, route.op, request as never);
    else if (route.by === 'watch') refused = watch({ tree, watches, connection, writer }, route.op, request);
    else if (route.by === 'sync') ops.sync.reply.encode(writer, request as RequestOf<'sync'>);
    if (refused === undefined) {
      writer.endFrame(frame);
    } else {
      writer.rewind(start);
      writeErrorReply(writer, { xid, zxid: tree.lastZxid }, refused);
    }
    return writer.length;
  }

  /** Answers a sync. Returns the same as `question`. */
  barrier({ connection, xid, path }: Barrier): number {
    return this.question(connection, {
      kind: 'question',
      op: 'sync',
      xid,
      request: { path },
      requester: connection.snapshotIdentity(),
    });
  }

  /** Completes the handshake of a connection that has a session. */
  acceptSession(connection: Connection, kind: 'opened' | 'reopened', may: 'write' | 'read' = 'write'): void {
    const { session } = connection;
    invariant(session !== undefined, 'an accepted connection has a session');
    const { id, timeoutMs } = session;
    this.#parts.outbox.notes.push({ kind, session: id, connection: connection.id });
    const password = this.#parts.sessionPassword(id);
    const protocolVersion = this.#parts.hasOwner && connection.phase === 'proving' ? OWNER_LOGIN_VERSION : 0;
    const readOnly = may === 'read';
    this.#writeConnectResponse(connection, { protocolVersion, timeoutMs, sessionId: id, password, readOnly });
  }

  /** Rejects a handshake for an unknown or expired session, or a wrong password. */
  rejectSession(connection: Connection): void {
    this.#writeConnectResponse(connection, rejectedConnect);
  }

  /** Acknowledges an auth request. Like all authentication replies, it bypasses the reply queue and has no zxid. */
  proved(connection: Connection, xid: number): void {
    const writer = this.#writer(connection);
    writer.endFrame(beginReply(writer, xid, 0));
  }

  /** Sends the next SASL token. A null token ends the exchange. */
  saslToken(connection: Connection, xid: number, token: Buffer | null): void {
    const writer = this.#writer(connection);
    const frame = beginReply(writer, xid, 0);
    writer.buffer(token);
    writer.endFrame(frame);
  }

  /** Writes an authentication error. */
  denial(connection: Connection, { xid, op, error }: Denial): void {
    const { outbox } = this.#parts;
    outbox.notes.push({ kind: 'denied', session: connection.sessionId, connection: connection.id });
    const writer = this.#writer(connection);
    const frame = writer.beginFrame();
    writer.int(xid);
    writer.long(0);
    writer.int(ERRORS[error].code);
    // As in ZooKeeper, this is the only error reply with a body.
    if (op === 'sasl') writer.buffer(null);
    writer.endFrame(frame);
  }

  /** Writes the events that setWatches missed, which precede its reply. Returns the offset where the reply starts. */
  #writeMissedEvents(connection: Connection, op: OpName, request: unknown, writer: Writer): number {
    if (op === 'setWatches' || op === 'setWatches2') {
      const { tree, watches } = this.#parts;
      setWatches({ tree, watches, connection, writer }, request as RequestOf<'setWatches'>);
    }
    return writer.length;
  }

  #writeConnectResponse(connection: Connection, response: ConnectResponse): void {
    writeConnectResponse(this.#writer(connection), response, connection.client);
  }

  #writer(connection: Connection): Writer {
    connection.sent += 1;
    return this.#parts.outbox.writer(connection.id);
  }

  #changed(type: ChangeType, path: string, acl: AccessList): void {
    this.#notification.clear();
    this.#fullNotification.clear();
    this.#changedAcl = acl;
    this.#parts.watches.fire(type, path, this.#notify);
  }

  readonly #notify = (watcher: ConnectionId, type: ChangeType, path: string): void => {
    const connection = this.#parts.connections.get(watcher);
    if (connection === undefined || !permits(this.#changedAcl, PERMISSIONS.read, connection.identities)) return;
    if (isMuted(connection, path)) return;
    const content = connection.events === 'bare' ? undefined : this.#contentFor(connection, type, path);
    const notification = content === undefined ? this.#notification : this.#fullNotification;
    if (notification.length === 0) {
      writeNotification(notification, { type, path, zxid: this.#applying?.zxid ?? -1, content });
    }
    const { outbox, connections } = this.#parts;
    // One change can have very many watchers. A disconnected client reconnects and catches up through setWatches.
    if (outbox.notificationBytes > NOTIFICATION_BYTES_MAX) return connections.close(connection);
    outbox.notificationBytes += notification.length;
    this.#writer(connection).append(notification);
  };

  /**
   * Returns the znode to attach to an event, which saves the client a read. With many events in one turn, a batched
   * read is cheaper.
   */
  #contentFor(connection: Connection, type: ChangeType, path: string): Znode | undefined {
    if (type !== 'created' && type !== 'data_changed') return undefined;
    const isFollowed = type === 'data_changed' && this.#parts.watches.has(connection.id, path, 'data');
    const outputMax = isFollowed ? FOLLOWED_OUTPUT_BYTES_MAX : EVENT_CONTENT_BYTES_MAX;
    if (this.#parts.outbox.writer(connection.id).length > outputMax) return undefined;
    const znode = this.#parts.tree.get(path);
    return znode !== undefined && znode.dataLength <= EVENT_CONTENT_BYTES_MAX ? znode : undefined;
  }
}

function isMuted({ muted }: Connection, path: string): boolean {
  for (const rule of muted) {
    if (!path.startsWith(rule.prefix)) continue;
    let depth = 0;
    for (let slash = rule.prefix.length - 1; slash >= 0; slash = path.indexOf('/', slash + 1)) depth += 1;
    if (depth >= rule.depth) return true;
  }
  return false;
}

/** Whether the request says that the client accepts events with content. */
function acceptsEventContent(op: OpName, request: unknown): boolean {
  switch (op) {
    case 'exists':
    case 'addWatch':
    case 'setWatches2':
      return (request as RequestOf<typeof op>).content === true;
    default:
      return false;
  }
}

function watch(context: WatchContext, op: WatchOp, request: unknown): ErrorName | undefined {
  switch (op) {
    case 'addWatch':
      return addWatch(context, request as RequestOf<'addWatch'>);
    case 'checkWatches':
    case 'removeWatches':
      return lookUpWatch(context, op, request as RequestOf<'checkWatches'>);
    case 'setWatches':
    case 'setWatches2':
      return undefined;
    default:
      return unreachable(op);
  }
}
