import { SESSION_OVER, type Tree } from '@reeve/tree';
import type { SessionId } from '@reeve/wire';
import type { Origin } from '@reeve/zab';
import type { Proposal } from './clients/connection.ts';
import type { Connections } from './clients/connections.ts';
import type { ReplyOrder } from './clients/reply-order.ts';
import type { Outbox } from './outbox.ts';
import type { Proposer } from './proposer.ts';
import type { Session, Sessions } from './sessions.ts';

/** The request that closes a session. */
type CloseRequest = Pick<Proposal, 'xid' | 'connection'> & { readonly origin: Origin | undefined };

export interface SessionCloserOptions {
  readonly tree: Tree;
  readonly sessions: Sessions;
  readonly connections: Connections;
  readonly proposer: Proposer;
  readonly order: ReplyOrder;
  readonly outbox: Outbox;
}

/** Stands in for the request when a session expires. */
export const expiry: CloseRequest = { xid: 0, connection: undefined, origin: undefined };

/** Log bytes per turn above which further session closes wait for the next tick. */
const LOG_BYTES_MAX = 16 * 1024 * 1024;

/**
 * Closes sessions. One with very many ephemerals takes several transactions, each proposed after the previous is
 * applied.
 */
export class SessionCloser {
  readonly #parts: SessionCloserOptions;
  /** The requests of sessions whose close is deferred or takes several transactions. */
  readonly #requests = new Map<SessionId, CloseRequest>();

  constructor(parts: SessionCloserOptions) {
    this.#parts = parts;
  }

  /** Whether another session close fits into this turn. */
  get hasRoom(): boolean {
    return this.#parts.outbox.proposedBytes < LOG_BYTES_MAX;
  }

  /** Proposes or continues the close of a session. From now on the session accepts no requests. */
  propose(session: Session, asked: CloseRequest, timeMs: number): void {
    const { connections, proposer, order } = this.#parts;
    session.phase = 'closing';
    const current = connections.of(session);
    if (current !== undefined && current.phase !== 'leaving') current.phase = 'ending';
    // A client may request the close while expiry is already in progress.
    const requester = asked === expiry ? (this.#requests.get(session.id) ?? expiry) : asked;
    if (!this.hasRoom) {
      session.phase = 'over';
      this.#requests.set(session.id, requester);
      return;
    }
    const proposal = proposer.closeSession(session, { ...requester, timeMs });
    if (proposal.txn.kind !== 'close_session') this.#requests.set(session.id, requester);
    else if (requester.connection !== undefined) order.wait(requester.connection, proposal);
  }

  /** Handles an applied transaction of a session close, final or not. */
  committed({ session: id, txn }: Proposal, timeMs: number): void {
    const session = this.#parts.sessions.get(id);
    if (session === undefined) return;
    if (txn.kind === 'close_session') this.ended(session);
    else this.propose(session, expiry, timeMs);
  }

  /** Drops all state when this member stops leading. */
  forget(): void {
    this.#requests.clear();
  }

  /** Handles an abandoned transaction of a session close. The session reopens unless an earlier one was applied. */
  abandoned({ session: id }: Proposal): void {
    const { tree, sessions, connections } = this.#parts;
    const waiting = this.#requests.get(id)?.connection;
    if (waiting !== undefined) connections.close(waiting);
    this.#requests.delete(id);
    const session = sessions.get(id);
    if (session === undefined) return;
    session.phase = tree.sessions.get(id) === SESSION_OVER ? 'over' : 'open';
    const connection = connections.of(session);
    if (connection?.phase === 'ending' && session.phase === 'open') connection.phase = connections.phaseOf(connection);
  }

  /** Removes a closed or expired session and disconnects its client. */
  ended(session: Session): void {
    const { sessions, connections } = this.#parts;
    this.#requests.delete(session.id);
    sessions.remove(session.id);
    const connection = connections.of(session);
    if (connection !== undefined) connections.close(connection);
  }
}
