import type { Pressure, Txn } from '@reeve/tree';
import { type ConnectRequest, ops, type Reader, type RequestOf, type SessionId } from '@reeve/wire';
import type { MemberId, Zab } from '@reeve/zab';
import type { AuditTrail } from './auth/audit.ts';
import type { ClientService, Frame } from './clients/client-service.ts';
import type { Barrier, Connection, Forwarded, Proposal, Question } from './clients/connection.ts';
import type { Connections } from './clients/connections.ts';
import type { ReplyOrder } from './clients/reply-order.ts';
import type { ReplyWriter } from './clients/reply-writer.ts';
import type { Comparisons } from './comparison/comparisons.ts';
import { type MemberMessage, readMemberMessage, writeMemberMessage, writeResources } from './member-messages.ts';
import type { Outbox } from './outbox.ts';
import type { ProposalQueue } from './proposal-queue.ts';
import { multiOps } from './proposer.ts';
import type { Session, Sessions } from './sessions.ts';

/** The request header: xid and opcode. */
const REQUEST_HEAD_BYTES = 8;

/** A reconnecting client that waits for the leader to revalidate its session. */
interface Returning {
  readonly kind: 'returning';
  readonly connection: Connection;
  readonly session: SessionId;
}

export interface LearnerServiceOptions {
  readonly leader: MemberId;
  readonly zab: Zab;
  readonly sessions: Sessions;
  readonly connections: Connections;
  readonly proposals: ProposalQueue;
  readonly replyWriter: ReplyWriter;
  readonly order: ReplyOrder;
  readonly audit: AuditTrail | undefined;
  readonly outbox: Outbox;
  readonly pressure: Pressure;
  readonly comparisons: Comparisons;
  /** The first request number. Must not collide with numbers used by an earlier process of this member. */
  readonly firstRequest: number;
  /** Maximum number of waiting requests. */
  readonly outstandingMax: number;
  /** Returns the zxid of the last applied transaction. */
  readonly lastApplied: () => number;
}

/** Serves clients on a learner. Writes are forwarded to the leader and come back as entries. */
export class LearnerService implements ClientService {
  readonly #parts: LearnerServiceOptions;
  /** Keyed by request number minus `firstRequest`, because small integer keys are faster. */
  readonly #sent = new Map<number, Forwarded | Barrier | Returning>();
  #sentBytes = 0;
  #request: number;
  /** When active sessions were last reported to the leader, on the session clock. */
  #reportedMs = Number.NEGATIVE_INFINITY;

  constructor(parts: LearnerServiceOptions) {
    this.#parts = parts;
    this.#request = parts.firstRequest;
  }

  /** The next unused request number. */
  get nextRequest(): number {
    return this.#request;
  }

  /** Number of requests waiting for the leader, plus syncs waiting for entries to be applied. */
  get outstanding(): number {
    return this.#sent.size + this.#parts.proposals.outstanding;
  }

  /** The size of the writes that wait for the leader. */
  get outstandingBytes(): number {
    return this.#sentBytes;
  }

  open(connection: Connection, _request: ConnectRequest, timeoutMs: number): void {
    const { connections, sessions } = this.#parts;
    const session = sessions.open(sessions.newId(), timeoutMs);
    connections.attach(connection, session);
    const request = this.#forward({ kind: 'forwarded', op: 'connect', parts: [], bytes: 0, connection });
    if (request !== undefined) this.#send({ kind: 'open', request, session: session.id, timeoutMs });
  }

  reopen(connection: Connection, { sessionId, password }: ConnectRequest, timeoutMs: number): void {
    // The old connection is closed only after the leader has verified the password.
    const request = this.#register({ kind: 'returning', connection, session: sessionId });
    if (request === undefined) return;
    connection.phase = 'returning';
    this.#send({ kind: 'reopen', request, session: sessionId, password, timeoutMs });
  }

  write(connection: Connection, { xid, op, request }: Pick<Question, 'xid' | 'op' | 'request'>, frame: Frame): void {
    this.#identify(connection);
    const bytes = frame.end - frame.start;
    const item: Forwarded = { kind: 'forwarded', op, parts: multiOps(op, request), bytes, connection };
    const number = this.#forward(item);
    if (number === undefined) return;
    this.#parts.audit?.proposed(item, request);
    const head = { kind: 'write', request: number, session: connection.sessionId, xid, op: ops[op].code } as const;
    this.#send(head, frame);
  }

  sync(connection: Connection, xid: number, { path }: RequestOf<'sync'>): void {
    const zxid = Number.POSITIVE_INFINITY;
    const request = this.#forward({ kind: 'barrier', zxid, xid, path, connection, phase: 'waiting' });
    if (request !== undefined) this.#send({ kind: 'sync', request });
  }

  close(connection: Connection, xid: number): void {
    const session = connection.sessionId;
    this.#parts.outbox.notes.push({ kind: 'closed', session, connection: connection.id });
    connection.phase = 'ending';
    const request = this.#forward({ kind: 'forwarded', op: 'closeSession', parts: [], bytes: 0, connection });
    if (request !== undefined) this.#send({ kind: 'close', request, session, xid });
  }

  /** Reports the sessions active here to the leader, which expires the others, and this member's resources. */
  tick(): void {
    const { connections, sessions } = this.#parts;
    const heard: SessionId[] = [];
    for (const { session } of connections.values()) {
      if (session !== undefined && session.lastHeardMs >= this.#reportedMs) heard.push(session.id);
    }
    this.#reportedMs = sessions.elapsedMs;
    if (heard.length > 0 || this.#parts.pressure.own !== undefined) this.#send({ kind: 'heard', sessions: heard });
  }

  /** Removes and returns the forwarded write with this request number, unless its client is gone. */
  take(request: number): Forwarded | undefined {
    const item = this.#takePending(request);
    return item?.kind === 'forwarded' ? item : undefined;
  }

  /**
   * Handles a message from the leader other than an entry.
   *
   * @throws WireError if the message is malformed
   */
  told(reader: Reader): void {
    const message = readMemberMessage(reader);
    switch (message.kind) {
      case 'declined':
        return this.#declined(message.request);
      case 'reopened':
        return this.#reopened(message.request, message.timeoutMs);
      case 'synced':
        return this.#synced(message.request, message.zxid);
      case 'capacity':
        return this.#learnCapacities(message);
      case 'moved':
        return this.#moved(this.#parts.sessions.get(message.session));
      case 'compare':
        return this.#parts.comparisons.digestRequested(this.#parts.leader, message);
      case 'judged':
        return this.#parts.comparisons.judged(message);
      case 'diverged':
        return this.#parts.comparisons.diverged(message.zxid);
      default:
        throw reader.malformed(`unexpected ${message.kind} message from the leader`);
    }
  }

  /** Answers the syncs that waited for `zxid`. */
  applied(zxid: number): void {
    const { proposals, order } = this.#parts;
    for (;;) {
      const next = proposals.takeCommitted(zxid);
      if (next === undefined) return;
      if (next.kind === 'barrier') order.pass(next);
    }
  }

  #identify(connection: Connection): void {
    if (connection.told === connection.identities) return;
    connection.told = connection.identities;
    this.#send({ kind: 'identify', session: connection.sessionId, identities: connection.identities });
  }

  /** Numbers an item and queues it on its connection until the leader responds. */
  #forward(item: Forwarded | Barrier): number | undefined {
    const request = this.#register(item);
    if (request !== undefined) this.#parts.order.wait(item.connection, item);
    return request;
  }

  #register(item: Forwarded | Barrier | Returning): number | undefined {
    if (this.outstanding >= this.#parts.outstandingMax) {
      this.#parts.connections.close(item.connection);
      return undefined;
    }
    const request = this.#request;
    this.#request += 1;
    if (item.kind === 'forwarded') this.#sentBytes += item.bytes;
    this.#sent.set(request - this.#parts.firstRequest, item);
    return request;
  }

  #takePending(request: number): Forwarded | Barrier | Returning | undefined {
    const key = request - this.#parts.firstRequest;
    const item = this.#sent.get(key);
    this.#sent.delete(key);
    if (item?.kind === 'forwarded') this.#sentBytes -= item.bytes;
    return item;
  }

  #learnCapacities({ members }: Extract<MemberMessage, { kind: 'capacity' }>): void {
    const { pressure, zab } = this.#parts;
    for (const { member, capacityBytes } of members) pressure.reported(member, { capacityBytes, usage: 0 });
    pressure.keepMembers(zab.membership.members.map(({ id }) => id));
    const missing = pressure.others.filter((known) => !members.some(({ member }) => member === known.member));
    if (missing.length > 0) this.#send({ kind: 'capacity', members: missing });
  }

  #send(message: MemberMessage, frame?: Frame): void {
    const { leader, zab, pressure } = this.#parts;
    const writer = zab.carry(leader);
    if (writer === undefined) return;
    writeMemberMessage(writer, message);
    if (frame !== undefined) writer.copy(frame.bytes, frame.start + REQUEST_HEAD_BYTES, frame.end);
    if (message.kind === 'heard' && pressure.own !== undefined) writeResources(writer, pressure.own);
    zab.endCarry();
  }

  #declined(request: number): void {
    const item = this.#takePending(request);
    if (item !== undefined) this.#parts.connections.close(item.connection);
  }

  #reopened(request: number, timeoutMs: number): void {
    const { replyWriter, connections, sessions } = this.#parts;
    const item = this.#takePending(request);
    if (item?.kind !== 'returning' || item.connection.phase !== 'returning') return;
    const { connection } = item;
    if (timeoutMs === 0) {
      replyWriter.rejectSession(connection);
      return connections.close(connection);
    }
    const session = sessions.open(item.session, timeoutMs);
    session.timeoutMs = timeoutMs;
    sessions.touch(session);
    // Two connections may have claimed the session while the leader was consulted. The later one wins.
    const earlier = connections.of(session);
    if (earlier !== undefined) connections.close(earlier);
    connections.attach(connection, session);
    replyWriter.acceptSession(connection, 'reopened');
  }

  #synced(request: number, zxid: number): void {
    const { proposals, lastApplied, order } = this.#parts;
    const item = this.#takePending(request);
    if (item?.kind !== 'barrier') return;
    item.zxid = zxid;
    if (zxid <= lastApplied()) order.pass(item);
    else proposals.wait(item);
  }

  #moved(session: Session | undefined): void {
    const connection = this.#parts.connections.of(session);
    if (connection !== undefined) this.#parts.connections.close(connection);
  }
}

/** The operation to assume for an entry that no local client requested. */
export function defaultOp({ kind }: Txn): Proposal['op'] {
  return kind === 'close_session' ? 'closeSession' : 'connect';
}
