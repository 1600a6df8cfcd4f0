import type { Acl, AddWatchMode, CreateMode, SessionId, Stat, WatchEventType, WatcherType } from '@reeve/wire';
import type { SessionState } from './session/session-state.ts';

export type { Acl, AddWatchMode, CreateMode, SessionId, Stat, WatchEventType, WatcherType } from '@reeve/wire';

/** Options accepted by every request. */
export interface RequestOptions {
  /** Aborts the wait. A request that was already sent may still take effect (`outcome: 'unknown'`). */
  readonly signal?: AbortSignal;
  /** Fails the request with `deadline_exceeded` after this many milliseconds. Default: `requestTimeoutMs`. */
  readonly timeoutMs?: number;
}

/** Options of reads that can set a one-shot watch. */
export interface WatchOptions extends RequestOptions {
  /** Called once, on the next change. Not called if the session ends first. */
  readonly watch?: WatchListener;
}

/** Options of `create`. */
export interface CreateOptions extends RequestOptions {
  /** Default: `persistent`. */
  readonly mode?: CreateMode;
  /** Default: the result of the client's `aclOf` option, or open to everyone. */
  readonly acl?: readonly Acl[];
  /** Time to live in milliseconds. Required by the TTL modes and invalid with the others. */
  readonly ttlMs?: number;
}

/** Options of conditional writes. */
export interface VersionOptions extends RequestOptions {
  /** The write fails with `bad_version` unless the znode has this version. Default: any version. */
  readonly version?: number;
}

/** The data and stat of a znode. `data` is null if null was stored. */
export interface Znode {
  readonly data: Buffer | null;
  readonly stat: Stat;
}

/** One operation of a `multi` transaction. */
export type TransactionPart =
  | {
      readonly op: 'create';
      readonly path: string;
      readonly data?: Uint8Array | null;
      readonly mode?: CreateMode;
      readonly acl?: readonly Acl[];
      readonly ttlMs?: number;
    }
  | { readonly op: 'delete'; readonly path: string; readonly version?: number }
  | { readonly op: 'setData'; readonly path: string; readonly data: Uint8Array | null; readonly version?: number }
  | { readonly op: 'check'; readonly path: string; readonly version?: number };

/** The result of one operation of a committed transaction: the created path and the new stat, where available. */
export interface TransactionResult {
  readonly path?: string;
  readonly stat?: Stat;
}

/** Options of `multi`. */
export interface MultiOptions extends RequestOptions {
  /** Resolves the paths from the server's root, as for quotas. The client's `aclOf` and `writeLimit` then do not apply. */
  readonly ignoreChroot?: boolean;
}

/** One operation of a `multiRead`. */
export interface ReadPart {
  readonly op: 'getData' | 'getChildren';
  readonly path: string;
}

/** Options of `multiRead`. */
export interface MultiReadOptions extends RequestOptions {
  /**
   * Once the reply has this size, a Reeve coordinator skips the remaining operations, which fail with
   * `runtime_inconsistency`. Other servers ignore it.
   */
  readonly truncateAfterBytes?: number;
  /**
   * A Reeve coordinator ends the data of each znode before its first line feed. `stat.dataLength` remains the whole length.
   * Other servers ignore it.
   */
  readonly firstLines?: boolean;
  /**
   * A Reeve coordinator lists only the children that were created or written, or gained or lost a child, at or after this zxid.
   * Other servers list all children.
   */
  readonly changedSince?: number;
  /**
   * The fingerprints of children that the caller knows. A Reeve coordinator leaves these children out of the listings, and adds
   * a last result, whose data has a byte for each fingerprint: 1 if a child has it. Other servers do neither.
   */
  readonly known?: Int32Array;
  /** Resolves the paths from the server's root, as for the znodes below `/zookeeper` that describe the server. */
  readonly ignoreChroot?: boolean;
}

/** The result of one operation of a `multiRead`. Operations fail independently. */
export type ReadResult =
  | { readonly ok: true; readonly data: Buffer | null; readonly stat: Stat }
  | { readonly ok: true; readonly children: readonly string[] }
  | { readonly ok: false; readonly code: string };

/** A watch notification. */
export interface WatchedEvent {
  readonly type: WatchEventType;
  readonly path: string;
  /** The zxid of the change, or -1 if the server does not send it. ZooKeeper 3.9 and Reeve do. */
  readonly zxid: number;
  /**
   * The znode's data and stat right after it was created or updated. Only Reeve coordinators send it, only for
   * persistent watches and only under light load. Read the znode when it is missing.
   */
  readonly content?: Znode;
}

/**
 * A persistent watch. The client restores it after every reconnect. It ends, along with any iteration over its events,
 * when `close` is called or the session ends.
 */
export interface Watch extends AsyncIterable<WatchedEvent> {
  close(): Promise<void>;
}

/** Receives watch events in server order, before any response that reflects newer data. */
export type WatchListener = (event: WatchedEvent) => void;

/** A session state transition. */
export interface SessionChange {
  readonly from: SessionState;
  readonly to: SessionState;
}

/**
 * The client interface that recipes and the scheduler are built on. Every asynchronous method rejects with a
 * `ClientError`.
 */
export interface Coordination {
  readonly state: SessionState;
  /** The session id. Zero until the first connection. */
  readonly sessionId: SessionId;
  /** The chroot of the connect string. Empty or absent if there is none. */
  readonly chroot?: string;
  /** The negotiated session timeout in milliseconds. */
  readonly sessionTimeoutMs: number;
  /**
   * The earliest time at which the server could expire the session, in milliseconds since the epoch on the client's
   * clock. It is the send time of the last answered request plus the session timeout. A lease holder must stop working
   * *before* this time unless the deadline advances.
   */
  readonly sessionDeadline: number;

  /** Creates a znode and returns its path, including the sequence suffix of a sequential znode. */
  create(path: string, data: Uint8Array | null, options?: CreateOptions): Promise<string>;
  delete(path: string, options?: VersionOptions): Promise<void>;
  /** Returns the stat of a znode, or `undefined` if it does not exist. */
  exists(path: string, options?: WatchOptions): Promise<Stat | undefined>;
  getData(path: string, options?: WatchOptions): Promise<Znode>;
  setData(path: string, data: Uint8Array | null, options?: VersionOptions): Promise<Stat>;
  /**
   * Has the server write `data`, of less than 64 KiB, to the znode if the current connection breaks. A connection has one
   * will; set it again after a reconnect. It is only a hint: a server that fails or is Apache ZooKeeper writes nothing.
   */
  setWill?(path: string, data: Uint8Array, options?: RequestOptions): Promise<void>;
  /**
   * Stops the events, of all watches, for znodes that are at least `depth` levels below `path`. A connection keeps the
   * rules of its last 8 paths, and a depth of 0 removes one; set them again after a reconnect. It is only a hint: Apache ZooKeeper keeps sending the events.
   */
  muteEvents?(path: string, depth: number, options?: RequestOptions): Promise<void>;
  /**
   * Has the server send events, of all watches, at most once per `intervalMs` (up to 100), so that a busy watcher wakes less often.
   * Their order stays, and no reply waits. 0 ends it, as does a reconnect. It is only a hint: Apache ZooKeeper ignores it.
   */
  paceEvents?(intervalMs: number, options?: RequestOptions): Promise<void>;
  getChildren(path: string, options?: WatchOptions): Promise<readonly string[]>;
  getAcl(path: string, options?: RequestOptions): Promise<{ readonly acl: readonly Acl[]; readonly stat: Stat }>;
  setAcl(path: string, acl: readonly Acl[], options?: VersionOptions): Promise<Stat>;
  /** Waits until the connected server has applied every write acknowledged before the call. */
  sync(path: string, options?: RequestOptions): Promise<void>;
  /**
   * Applies the operations atomically. Rejects with the error code of the failed operation, whose index is in
   * `facts.failedPart`.
   */
  multi(parts: readonly TransactionPart[], options?: MultiOptions): Promise<readonly TransactionResult[]>;
  /** The encoded size of one operation of a `multi`, with the chroot and the ACL that the client adds. */
  partBytes?(part: TransactionPart): number;
  /** Whether the server is known to refuse writes before it runs out of memory. */
  readonly isServerGuarded?: boolean;
  /**
   * Performs up to 1,000 reads atomically, in one request. A longer list is read in order, 1,000 at a time. For a list
   * whose size in bytes is unknown, use `readMany`.
   */
  multiRead(parts: readonly ReadPart[], options?: MultiReadOptions): Promise<readonly ReadResult[]>;
  /** Adds a persistent watch and resolves once the server has registered it. `listener` receives events in order. */
  watch(path: string, mode: AddWatchMode, listener: WatchListener, options?: RequestOptions): Promise<Watch>;
  /** Removes the watches of the given type from a path. */
  removeWatches(path: string, type: WatcherType, options?: RequestOptions): Promise<void>;
  /**
   * Cancels a one-shot watch, and removes it from the server unless another listener of this client uses it. Has no
   * effect if the watch has already fired.
   */
  unwatch(path: string, listener: WatchListener, options?: RequestOptions): Promise<void>;
  getEphemerals(prefix: string, options?: RequestOptions): Promise<readonly string[]>;
  getAllChildrenNumber(path: string, options?: RequestOptions): Promise<number>;
  /** Adds credentials to the session. They are resent after every reconnect. */
  addAuth(scheme: string, auth: Uint8Array, options?: RequestOptions): Promise<void>;
  /** Lists the identities that the server has authenticated for this session. */
  whoAmI?(options?: RequestOptions): Promise<readonly { readonly scheme: string; readonly user: string }[]>;
  /** Subscribes to session state changes. Returns a function that unsubscribes. */
  onSession(listener: (change: SessionChange) => void): () => void;
  /**
   * Closes the session, which deletes its ephemeral znodes. If the client is disconnected, they remain until the
   * session times out. Takes at most two seconds. Idempotent.
   */
  close(): Promise<void>;
}
