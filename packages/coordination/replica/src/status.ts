import type { Pressure, Tree, Watches } from '@reeve/tree';
import type { SessionId } from '@reeve/wire';
import type { ZabStatus } from '@reeve/zab';
import type { Connections } from './clients/connections.ts';
import type { ComparisonStatus } from './comparison/comparisons.ts';
import type { ConnectionId, StorageFault } from './event.ts';
import type { Session, Sessions } from './sessions.ts';

export interface ConnectionStatus {
  readonly id: ConnectionId;
  readonly address: string;
  /** `NO_SESSION` until the handshake completes. */
  readonly session: SessionId;
  readonly sessionTimeoutMs: number;
  /** Number of frames received. */
  readonly received: number;
  /** Number of replies and notifications sent. */
  readonly sent: number;
  /** Number of unanswered requests. */
  readonly waiting: number;
}

/** The data behind the four-letter words and metrics. */
export interface ReplicaStatus {
  /**
   * A standalone server is `standalone`, or `read-only` after a storage failure. An ensemble member reports its role,
   * `looking` without a quorum, or `read-only` if it serves reads without one.
   */
  readonly mode: 'standalone' | 'read-only' | 'leader' | 'follower' | 'observer' | 'looking';
  readonly zab: ZabStatus;
  readonly comparison: ComparisonStatus;
  readonly fault: StorageFault | undefined;
  /** The last transaction applied. */
  readonly lastZxid: number;
  /** Number of uncommitted writes. */
  readonly outstanding: number;
  /** Number of znodes that those writes will change. */
  readonly pendingZnodes: number;
  readonly znodes: number;
  readonly ephemerals: number;
  /** Bytes of paths and data. */
  readonly approximateDataBytes: number;
  /** The memory that the znodes take, and the value at which the smallest member starts to refuse writes. */
  readonly memoryBytes: number;
  readonly capacityBytes: number;
  /** Number of writes refused for lack of memory or disk space. */
  readonly refusals: number;
  readonly sessions: number;
  /** The clock of `Session.lastHeardMs`, milliseconds. */
  readonly clockMs: number;
  readonly connections: number;
  readonly watches: ReturnType<Watches['count']>;
  /** Iterates lazily. */
  eachConnection(): Iterable<ConnectionStatus>;
  eachSession(): Iterable<Session>;
  /** The sessions that own ephemerals, with their paths. */
  eachOwner(): Iterable<[SessionId, readonly string[]]>;
  /** The watched paths, with the sessions that watch them. */
  eachWatch(): Iterable<[path: string, sessions: readonly SessionId[]]>;
}

/** The components of a replica that its status reads. */
export interface StatusSources {
  readonly tree: Tree;
  readonly pressure: Pressure;
  readonly watches: Watches;
  readonly connections: Connections;
  readonly sessions: Sessions;
  readonly outstanding: number;
  readonly pendingZnodes: number;
  readonly fault: StorageFault | undefined;
  readonly zab: ZabStatus;
  readonly comparison: ComparisonStatus;
  /** `reading` in read-only mode. */
  readonly service: 'reading' | 'any';
}

export function buildStatus(parts: StatusSources): ReplicaStatus {
  const { tree, watches, connections, sessions, outstanding, pendingZnodes, fault, zab, service } = parts;
  return {
    mode: service === 'reading' ? 'read-only' : getMode(zab, fault),
    zab,
    comparison: parts.comparison,
    fault,
    lastZxid: tree.lastZxid,
    outstanding,
    pendingZnodes,
    znodes: tree.size,
    ephemerals: tree.ephemerals,
    approximateDataBytes: tree.approximateDataBytes,
    memoryBytes: tree.memoryBytes,
    capacityBytes: parts.pressure.capacityBytes,
    refusals: parts.pressure.refusals,
    sessions: sessions.size,
    clockMs: sessions.elapsedMs,
    connections: connections.size,
    watches: watches.count(),
    eachConnection: () => eachConnection(connections),
    eachSession: () => sessions.values(),
    eachOwner: () => eachOwner(tree),
    eachWatch: () => eachWatch(parts),
  };
}

const MODES = {
  leading: 'leader',
  following: 'follower',
  observing: 'observer',
  looking: 'looking',
  failed: 'looking',
} as const;

function getMode({ role, phase }: ZabStatus, fault: StorageFault | undefined): ReplicaStatus['mode'] {
  if (role === 'alone') return fault === undefined ? 'standalone' : 'read-only';
  return phase === 'serving' ? MODES[role] : 'looking';
}

function* eachConnection(connections: Connections): Generator<ConnectionStatus> {
  for (const { id, address, sessionId, session, received, sent, waiting } of connections.values()) {
    const sessionTimeoutMs = session?.timeoutMs ?? 0;
    yield { id, address, session: sessionId, sessionTimeoutMs, received, sent, waiting: waiting.length };
  }
}

function* eachOwner(tree: Tree): Generator<[SessionId, readonly string[]]> {
  if (!tree.isWhole) return;
  for (const session of tree.owners()) yield [session, [...tree.ephemeralsOf(session)]];
}

function* eachWatch({ watches, connections }: StatusSources): Generator<[string, readonly SessionId[]]> {
  for (const [path, watchers] of watches.entries()) {
    yield [path, [...watchers].flatMap((watcher) => connections.get(watcher)?.sessionId ?? [])];
  }
}
