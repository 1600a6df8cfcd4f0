import type { Tree, WriteOp } from '@reeve/tree';
import type { ConnectRequest, RequestOf, SessionId } from '@reeve/wire';
import type { MemberId } from '@reeve/zab';
import type { AuditTrail } from './auth/audit.ts';
import type { ClientService } from './clients/client-service.ts';
import type { Connection, Question } from './clients/connection.ts';
import type { Connections } from './clients/connections.ts';
import type { ReplyOrder } from './clients/reply-order.ts';
import type { ReplyWriter } from './clients/reply-writer.ts';
import type { StorageFault } from './event.ts';
import type { ReplicaOptions } from './options.ts';
import type { Outbox } from './outbox.ts';
import type { ProposalQueue } from './proposal-queue.ts';
import type { Proposer } from './proposer.ts';
import { Reaper } from './reaper.ts';
import { expiry, type SessionCloser } from './session-closer.ts';
import type { Sessions } from './sessions.ts';
import type { Syncs } from './syncs.ts';

/** The current time and storage state, shared by the components of a replica. */
export interface StepContext {
  /** Milliseconds since the epoch. */
  nowMs: number;
  fault: StorageFault | undefined;
  /** The secret from which session passwords are derived. The same on all members. */
  secret: Buffer;
}

export interface LeaderServiceOptions {
  readonly id: MemberId;
  readonly options: ReplicaOptions;
  readonly context: StepContext;
  readonly tree: Tree;
  readonly sessions: Sessions;
  readonly connections: Connections;
  readonly proposals: ProposalQueue;
  readonly proposer: Proposer;
  readonly replyWriter: ReplyWriter;
  readonly order: ReplyOrder;
  readonly closer: SessionCloser;
  readonly syncs: Syncs;
  readonly audit: AuditTrail | undefined;
  readonly outbox: Outbox;
  readonly sessionPassword: (session: SessionId) => Buffer;
  /** Tells the learner that served a session until now that the session has moved. */
  readonly moved: (learner: MemberId, session: SessionId) => void;
}

/** Serves clients on the leader: proposes writes, manages sessions, and expires sessions, containers and TTL znodes. */
export class LeaderService implements ClientService {
  readonly #parts: LeaderServiceOptions;
  readonly #reaper: Reaper;

  constructor(parts: LeaderServiceOptions) {
    this.#parts = parts;
    this.#reaper = new Reaper(parts.options);
  }

  open(connection: Connection, _request: ConnectRequest, timeoutMs: number): void {
    const { proposals, context, connections, id, proposer, order, sessions } = this.#parts;
    // A session cannot be made durable without the storage.
    if (context.fault !== undefined || !proposals.hasRoom) return connections.close(connection);
    const session = sessions.open(sessions.newId(), timeoutMs);
    session.owner = id;
    connections.attach(connection, session);
    order.wait(connection, proposer.openSession(session, { connection, origin: undefined }, context.nowMs));
  }

  reopen(connection: Connection, request: ConnectRequest, timeoutMs: number): void {
    const { replyWriter, connections, id, moved, sessionPassword, sessions } = this.#parts;
    const session = sessions.get(request.sessionId);
    const hasPassword = timingSafeEqual(sessionPassword(request.sessionId), request.password);
    // A client may reconnect before its old connection is detected as dead. Require the password before closing that
    // one.
    const earlier = hasPassword ? connections.of(session) : undefined;
    if (earlier !== undefined) connections.close(earlier);
    // The close is proposed but may never commit. The client retries and learns the outcome then.
    if (session?.phase === 'closing') return connections.close(connection);
    if (session?.phase !== 'open' || !hasPassword) {
      replyWriter.rejectSession(connection);
      return connections.close(connection);
    }
    session.timeoutMs = timeoutMs;
    sessions.touch(session);
    connections.attach(connection, session);
    if (session.owner !== undefined && session.owner !== id) moved(session.owner, session.id);
    session.owner = id;
    replyWriter.acceptSession(connection, 'reopened');
  }

  write(connection: Connection, { xid, op, request }: Pick<Question, 'xid' | 'op' | 'request'>): void {
    const { proposals, audit, context, connections, proposer, order } = this.#parts;
    if (context.fault !== undefined) return order.refuseReadOnly(connection, xid);
    if (!proposals.hasRoom) return connections.close(connection);
    const asked = {
      client: connection.snapshotIdentity(),
      connection,
      origin: undefined,
      xid,
      op: op as WriteOp,
      request,
    };
    const proposal = proposer.write(asked, context.nowMs);
    audit?.proposed(proposal, request);
    order.wait(connection, proposal);
  }

  sync(connection: Connection, xid: number, { path }: RequestOf<'sync'>): void {
    const { proposals, connections, order, syncs } = this.#parts;
    if (!proposals.hasRoom) return connections.close(connection);
    const zxid = Number.POSITIVE_INFINITY;
    const barrier = { kind: 'barrier', zxid, xid, path, connection, phase: 'waiting' } as const;
    order.wait(connection, barrier);
    syncs.ask({ barrier });
  }

  close(connection: Connection, xid: number): void {
    const { proposals, context, connections, closer, order, outbox } = this.#parts;
    if (context.fault !== undefined) return order.refuseReadOnly(connection, xid);
    if (connection.session === undefined || !proposals.hasRoom) return connections.close(connection);
    outbox.notes.push({ kind: 'closed', session: connection.sessionId, connection: connection.id });
    closer.propose(connection.session, { xid, connection, origin: undefined }, context.nowMs);
  }

  tick(): void {
    const { proposals, context, closer, proposer, outbox, sessions, tree } = this.#parts;
    if (context.fault !== undefined) return;
    for (const session of sessions.expired(EXPIRED_PER_STEP_MAX)) {
      if (!proposals.hasRoom || !closer.hasRoom) return;
      const { id, phase, connection } = session;
      if (phase === 'open') outbox.notes.push({ kind: 'expired', session: id, connection });
      closer.propose(session, expiry, context.nowMs);
    }
    for (const path of this.#reaper.due(tree, context.nowMs)) {
      if (!proposals.hasRoom) return;
      proposer.reap(path, context.nowMs);
    }
  }
}

/** Maximum number of sessions expired per step. */
const EXPIRED_PER_STEP_MAX = 5_000;

/** Compares secrets in constant time. */
export function timingSafeEqual(secret: Buffer, given: Buffer | null): boolean {
  if (given === null || given.length !== secret.length) return false;
  let difference = 0;
  for (let i = 0; i < secret.length; i += 1) difference |= (secret[i] as number) ^ (given[i] as number);
  return difference === 0;
}
