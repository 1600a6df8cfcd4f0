import type { OpName, SessionId } from '@reeve/wire';

/** A client request and its reply. Times are positions in the global order of events. */
export interface Call {
  readonly client: string;
  readonly session: SessionId;
  readonly xid: number;
  readonly op: OpName;
  readonly path: string;
  readonly askedAt: number;
  /** For a read that follows a sync on the same connection: when the sync was sent. */
  readonly syncedAt: number | undefined;
  /** Undefined while the request is in flight, or if the reply was lost. */
  answer: Answer | undefined;
}

interface Answer {
  readonly at: number;
  readonly zxid: number;
  /** `ok`, or the name of the error. */
  readonly error: string;
  readonly body: unknown;
}

/** A client was notified that its session has expired. */
export interface SessionExpiry {
  readonly session: SessionId;
  readonly at: number;
  readonly atMs: number;
}

/** A watch that a read set on one connection. */
export interface ArmedWatch {
  readonly path: string;
  /** The zxid of that read. */
  readonly armedZxid: number;
  firedZxid: number | undefined;
  /** The zxid of the last reply that arrived before the watch fired. */
  lastZxidUnfired: number;
}
