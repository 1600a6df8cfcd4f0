import type { ConnectRequest, RequestOf } from '@reeve/wire';
import type { Connection, Question } from './connection.ts';

/** A client frame. The request is `bytes[start, end)`. */
export interface Frame {
  readonly bytes: Buffer;
  readonly start: number;
  readonly end: number;
}

/**
 * Serves clients in one role. A leader proposes writes (`LeaderService`), a learner forwards them to the leader
 * (`LearnerService`), and a member without a quorum serves only reads (`ReadOnly`). In any other state a member accepts
 * no clients.
 */
export interface ClientService {
  open(connection: Connection, request: ConnectRequest, timeoutMs: number): void;
  /** Reattaches a connection to an existing session. */
  reopen(connection: Connection, request: ConnectRequest, timeoutMs: number): void;
  write(connection: Connection, asked: Pick<Question, 'xid' | 'op' | 'request'>, frame: Frame): void;
  sync(connection: Connection, xid: number, request: RequestOf<'sync'>): void;
  /** Closes the connection's session at the client's request. */
  close(connection: Connection, xid: number): void;
  tick(): void;
}
