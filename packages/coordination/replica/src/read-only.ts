import type { ConnectRequest, RequestOf } from '@reeve/wire';
import type { ClientService } from './clients/client-service.ts';
import type { Connection, Question } from './clients/connection.ts';
import type { Connections } from './clients/connections.ts';
import type { ReplyOrder } from './clients/reply-order.ts';
import type { ReplyWriter } from './clients/reply-writer.ts';
import type { Sessions } from './sessions.ts';

export interface ReadOnlyOptions {
  readonly sessions: Sessions;
  readonly connections: Connections;
  readonly replyWriter: ReplyWriter;
  readonly order: ReplyOrder;
}

/**
 * Serves clients on a member without a quorum. Clients that accept read-only mode may read possibly stale data. Their
 * sessions are local to this member and end with the mode.
 */
export class ReadOnly implements ClientService {
  readonly #parts: ReadOnlyOptions;

  constructor(parts: ReadOnlyOptions) {
    this.#parts = parts;
  }

  open(connection: Connection, { readOnly }: ConnectRequest, timeoutMs: number): void {
    const { replyWriter, connections, sessions } = this.#parts;
    if (readOnly !== true) return connections.close(connection);
    connections.attach(connection, sessions.open(sessions.newId(), timeoutMs));
    replyWriter.acceptSession(connection, 'opened', 'read');
  }

  /**
   * An ensemble session cannot continue here, but a read-write client must not be told that it expired
   * (ZOOKEEPER-3863).
   */
  reopen(connection: Connection, { readOnly }: ConnectRequest): void {
    const { replyWriter, connections } = this.#parts;
    if (readOnly === true) replyWriter.rejectSession(connection);
    connections.close(connection);
  }

  write(connection: Connection, { xid }: Pick<Question, 'xid'>): void {
    this.#parts.order.refuseReadOnly(connection, xid);
  }

  sync(connection: Connection, xid: number, _request: RequestOf<'sync'>): void {
    this.#parts.order.refuseReadOnly(connection, xid);
  }

  close(connection: Connection, xid: number): void {
    const { connections, order, sessions } = this.#parts;
    const request = {};
    order.serve(connection, {
      kind: 'question',
      op: 'closeSession',
      xid,
      request,
      requester: connection.snapshotIdentity(),
    });
    sessions.remove(connection.sessionId);
    connections.close(connection);
  }

  tick(): void {
    const { connections, sessions } = this.#parts;
    for (const connection of [...connections.values()]) {
      const { session } = connection;
      const isExpired = session !== undefined && sessions.elapsedMs - session.lastHeardMs > session.timeoutMs;
      if (isExpired) connections.close(connection);
    }
  }
}
