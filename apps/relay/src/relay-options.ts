import type { ConnectOptions } from '@reeve/sdk';

/** A pool of `pg` or of `mysql2`, in autocommit mode. The relay does not close it. */
export interface DatabasePool {
  query(sql: string): unknown;
}

/** Options for `runOutbox`. */
export interface OutboxOptions
  extends Pick<ConnectOptions, 'connect' | 'root' | 'namespace' | 'auth' | 'tls' | 'logger'> {
  /** The name of the outbox. All relays of one table use the same name, and one of them is elected. */
  readonly name: string;
  /** A `postgres://` or `mysql://` URL of the primary server. Defaults to `REEVE_OUTBOX_DATABASE`. */
  readonly database?: string | undefined;
  /** Replaces `database`. */
  readonly pool?: DatabasePool | undefined;
  /** The table, optionally with its schema. Defaults to `reeve_outbox`. */
  readonly table?: string | undefined;
  /** Lets rows run commands and workflows. Every writer of the table can then run any program on a worker for commands. */
  readonly commands?: boolean | undefined;
  /** Milliseconds between two reads of an empty table. Defaults to 100. */
  readonly pollMs?: number | undefined;
  /** A row that waits for longer than this many milliseconds is reported as a problem. Defaults to 60000. */
  readonly lateAfterMs?: number | undefined;
  /** Milliseconds without a heartbeat before a standby takes over. Defaults to 6000. */
  readonly sessionTimeoutMs?: number | undefined;
}

/** A running relay. */
export interface OutboxRelay {
  /** `failing`: its last try has failed, and it will try again. */
  readonly role: 'active' | 'standby' | 'failing';
  /** Reads the table now instead of at the next poll. Call it after a commit. It has no effect on a standby. */
  wake(): void;
  /** Finishes the current batch, and hands over to a standby. Idempotent. */
  stop(): Promise<void>;
}
