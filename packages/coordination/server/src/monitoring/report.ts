import type { CertificateExpiry } from '@reeve/base/certificates';
import { NO_SESSION, type SessionId } from '@reeve/wire';
import type { Obstacle, ZabStatus } from '@reeve/zab';
import type { CoordinatorConfig } from '../config/config.ts';
import { parseMemberAddress } from '../peers/member-address.ts';
import type { ResourceReport } from '../pressure/pressure-monitor.ts';
import { VERSION } from '../version.ts';
import type { ConnectionFacts, CoordinatorFacts } from './coordinator-facts.ts';
import type { MonitorValue } from './monitor-value.ts';
import { monitorValues } from './monitor-values.ts';
import { shortName } from './operation-names.ts';
import { directoryBytes, environment, newestSnapshot } from './process-facts.ts';
import { buildQuorumReport } from './quorum-report.ts';

/** The last, smallest and largest size, in bytes. */
export interface SizeReport {
  readonly last: number;
  readonly min: number;
  readonly max: number;
}

export type ConnectionReport = ReturnType<typeof connectionReport>;
export type EnsembleReport = NonNullable<ReturnType<typeof ensembleReport>>;

/** The data behind the four-letter words, the admin commands and the metrics. */
export class CoordinatorReport {
  readonly #facts: CoordinatorFacts;

  constructor(facts: CoordinatorFacts) {
    this.#facts = facts;
  }

  /** False while the member has no leader. */
  get isServing(): boolean {
    return this.#facts.status.mode !== 'looking';
  }

  /** Why this member cannot join the ensemble without an operator, if that is so. */
  get obstacle(): Obstacle | undefined {
    return this.#facts.status.zab.obstacle;
  }

  /** The latest comparison of the replicas, while this member leads, and the number that it has begun. */
  get comparison(): CoordinatorFacts['status']['comparison'] {
    return this.#facts.status.comparison;
  }

  get certificates(): readonly CertificateExpiry[] {
    return this.#facts.certificates;
  }

  /** Whether writes are rejected, because the disk has failed or there is no quorum. */
  get isReadOnly(): boolean {
    return this.#facts.status.mode === 'read-only';
  }

  /** The resources that run low or are exhausted, worst first. */
  shortages(): readonly ResourceReport[] {
    const { pressure, status } = this.#facts;
    const detail = 'no space left, so every write is rejected';
    const disk: ResourceReport =
      status.fault?.code === 'disk_full'
        ? { resource: 'disk', level: 'critical', usage: Infinity, detail }
        : pressure.disk;
    return [pressure.memory, disk].filter(({ level }) => level !== 'ok').sort((a, b) => b.usage - a.usage);
  }

  /** The state, and the statistics since the last reset. */
  server() {
    const { totals, status, connections, uptimeMs, storage } = this.#facts;
    const { received, sent, replyBytesLast: last, replyBytesMin: min, replyBytesMax: max } = totals;
    return {
      version: VERSION,
      mode: status.mode,
      latencyMs: totals.latencyMs,
      received,
      sent,
      connections: connections.length,
      /** Writes that are not yet committed. */
      outstanding: status.outstanding,
      zxid: status.lastZxid,
      znodes: status.znodes,
      uptimeMs,
      slowSyncs: storage.slowSyncs,
      authFailures: totals.authFailures,
      /** Response sizes. 0 before the first response. */
      replyBytes: { last, min, max },
      /** Proposal sizes, on a leader. -1 before the first proposal. */
      proposalBytes: status.mode === 'leader' ? proposalBytes(status.zab) : undefined,
    };
  }

  connections(): ConnectionReport[] {
    return this.#facts.connections.map(connectionReport);
  }

  /** The settings that ZooKeeper's `conf` command reports. */
  configuration() {
    const { config, ports, status } = this.#facts;
    return {
      clientPort: ports.port ?? -1,
      secureClientPort: ports.securePort ?? -1,
      dataDir: config.dataDirectory,
      dataLogDir: config.logDirectory,
      tickTime: config.tickMs,
      maxClientCnxns: config.connectionsPerAddressMax,
      minSessionTimeout: config.sessionTimeoutMsMin,
      maxSessionTimeout: config.sessionTimeoutMsMax,
      clientPortListenBacklog: config.unacceptedConnectionsMax,
      serverId: config.ensemble?.id ?? 0,
      ensemble: ensembleReport(config, status.zab),
    };
  }

  /** The Zab state, or `undefined` for a standalone server. */
  quorum() {
    return buildQuorumReport(this.#facts);
  }

  /** The configuration file as read at startup, with secrets redacted. */
  initialConfiguration(): string {
    return this.#facts.config.initialConfiguration;
  }

  /** The sizes of the data and log directories. */
  async directories(): Promise<{ readonly dataBytes: number; readonly logBytes: number }> {
    const { dataDirectory, logDirectory } = this.#facts.config;
    return { dataBytes: await directoryBytes(dataDirectory), logBytes: await directoryBytes(logDirectory) };
  }

  /** The newest snapshot on disk. */
  lastSnapshot(): Promise<{ readonly zxid: number; readonly writtenMs: number } | undefined> {
    return newestSnapshot(this.#facts.config.dataDirectory);
  }

  /** The open sessions, grouped by the tick at which they would expire, in milliseconds since the epoch. */
  expiries(): Map<number, SessionId[]> {
    const { status, nowMs, config } = this.#facts;
    const expiries = new Map<number, SessionId[]>();
    for (const { id, timeoutMs, lastHeardMs } of status.eachSession()) {
      const dueMs = nowMs + timeoutMs - (status.clockMs - lastHeardMs);
      expiries.getOrInsert(Math.ceil(dueMs / config.tickMs) * config.tickMs, []).push(id);
    }
    return new Map([...expiries].sort(([a], [b]) => a - b));
  }

  /** The ephemeral paths of each session that has any. */
  ephemerals(): Map<SessionId, readonly string[]> {
    return new Map([...this.#facts.status.eachOwner()].map(([id, paths]) => [id, [...paths]]));
  }

  watchSummary(): { readonly watchers: number; readonly paths: number; readonly watches: number } {
    return this.#facts.status.watches;
  }

  watchesByPath(): Map<string, readonly SessionId[]> {
    return new Map(this.#facts.status.eachWatch());
  }

  watchesBySession(): Map<SessionId, readonly string[]> {
    const paths = new Map<SessionId, string[]>();
    for (const [path, sessions] of this.#facts.status.eachWatch()) {
      for (const id of sessions) paths.getOrInsert(id, []).push(path);
    }
    return paths;
  }

  /** All metrics, in `mntr` order. */
  monitor(): Promise<readonly MonitorValue[]> {
    return monitorValues(this.#facts);
  }

  environment(): Record<string, string> {
    return environment();
  }

  /** ZooKeeper's trace mask. It is stored but has no effect. */
  get traceMask(): number {
    return this.#facts.trace.value;
  }

  set traceMask(mask: number) {
    this.#facts.trace.value = mask;
  }

  /** Resets the server's request statistics. */
  resetServer(): void {
    this.#facts.totals.reset();
  }

  /** Resets the statistics of the links to other members. */
  resetLinks(): void {
    for (const { traffic } of this.#facts.links) traffic.reset();
  }

  /** Resets the statistics of each client connection. */
  resetConnections(): void {
    for (const { stats } of this.#facts.connections) stats.traffic.reset();
  }
}

function connectionReport({ address, port, transport, sinceMs, stats, status }: ConnectionFacts) {
  const { traffic, lastXid, lastOp, lastZxid, lastReplyMs } = stats;
  return {
    address,
    port,
    transport,
    /** The Java NIO interest set: 1 (read) once the first frame has arrived, otherwise 0. */
    interest: status === undefined ? 0 : 1,
    /** Unanswered requests. */
    waiting: status?.waiting ?? 0,
    received: traffic.received,
    sent: traffic.sent,
    sinceMs,
    /** `NO_SESSION` until the handshake completes. */
    session: status?.session ?? NO_SESSION,
    sessionTimeoutMs: status?.sessionTimeoutMs ?? 0,
    lastOperation: shortName(lastOp),
    lastXid,
    lastZxid,
    lastReplyMs,
    latencyMs: traffic.latencyMs,
  };
}

function proposalBytes({ tally }: ZabStatus): SizeReport {
  return { last: tally.proposalBytesLast, min: tally.proposalBytesMin, max: tally.proposalBytesMax };
}

/** A member's ensemble settings and the current membership. Undefined for a standalone server. */
function ensembleReport({ ensemble, tickMs }: CoordinatorConfig, { membership }: ZabStatus) {
  if (ensemble === undefined) return undefined;
  const own = membership.members.find(({ id }) => id === ensemble.id);
  const { electionPort = -1, peerPort = -1 } = parseMemberAddress(own?.place ?? '') ?? {};
  return {
    initLimit: Math.round(ensemble.initTimeoutMs / tickMs),
    syncLimit: Math.round(ensemble.syncTimeoutMs / tickMs),
    electionAlg: 3,
    electionPort,
    quorumPort: peerPort,
    /** As in ZooKeeper, 0 is a participant and 1 an observer. */
    peerType: own?.role === 'observer' ? 1 : 0,
    members: membership.members,
    version: membership.version,
  };
}
