import type { Logger } from '@reeve/base';
import { TIMED_OUT, withTimeout } from '@reeve/base/async';
import { setInterval } from '@reeve/base/timers';
import type { AuditNote, ConnectionId, QuotaNote, Replica, ReplicaEvent, SessionNote } from '@reeve/replica';
import type { LogFault, LogListener, Storage } from '@reeve/storage';
import { ByteBudget } from './byte-budget.ts';
import type { ClientConnection, ConnectionHost, HeldFrame } from './client-connection.ts';
import type { CoordinatorConfig } from './config/config.ts';
import { ConnectThrottle, classifyHandshake } from './connect-throttle.ts';
import { type DisputeCounter, EnsembleIo } from './ensemble-io.ts';
import type { Ports } from './listener.ts';
import type { TraceMask } from './monitoring/coordinator-facts.ts';
import { answer, type WordRequest } from './monitoring/four-letter-words.ts';
import { CoordinatorReport } from './monitoring/report.ts';
import type { StorageStatistics } from './monitoring/storage-statistics.ts';
import { Totals } from './monitoring/traffic.ts';
import type { Machine } from './pressure/machine.ts';
import { PressureMonitor } from './pressure/pressure-monitor.ts';
import { RateLimitedLog } from './rate-limited-log.ts';
import type { TlsAcceptor } from './security/tls-acceptor.ts';

/** Above this many response bytes in one turn, a connection's further requests are deferred. */
const REPLY_BYTES_PER_TURN = 1024 * 1024;
/** Above this many unwritten log bytes, all requests are deferred. */
const BACKLOG_BYTES_MAX = 32 * 1024 * 1024;
/** Maximum time spent on requests in one turn, so that responses go out and other connections get served. */
const TURN_MS_MAX = 20;
/** Shared budgets for partial frames and unsent output. When one is exceeded, the slowest client is disconnected. */
const HALF_FRAME_BYTES_MAX = 256 * 1024 * 1024;
const UNREAD_BYTES_MAX = 128 * 1024 * 1024;
/** Shared budget for reading ahead of deferred requests. Beyond it, pings wait for their turn. */
const READ_AHEAD_BYTES_MAX = 64 * 1024 * 1024;
/** How many tick events the replica receives per `tickTime`. */
const STEPS_PER_TICK = 4;
/** This many consecutive short frames share one clock read, which costs 40 ns against 700 ns for a `getData`. */
const FRAMES_PER_CLOCK_READ = 8;
const SHORT_FRAME_BYTES_MAX = 1024;
/** Timeout for a client's first frame, in ticks. */
const HANDSHAKE_TICKS_MAX = 5;
/** How long `stop` waits for the log and for the snapshot, and for clients to read their last responses. */
const STOP_MS_MAX = 10_000;
const DRAIN_MS_MAX = 1_000;
/** ZooKeeper's default (`ZooTrace`). */
const TRACE_MASK_AT_START = 306;

export interface MemberOptions {
  readonly config: CoordinatorConfig;
  readonly replica: Replica;
  readonly logger: Logger;
  readonly storageStatistics: StorageStatistics;
  readonly machine: Machine;
  /** Receives the replica's audit notes, if auditing is enabled. */
  readonly audit: ((note: AuditNote) => void) | undefined;
  /** Restarts the member from disk. */
  readonly restart: () => void;
  readonly disputes: DisputeCounter;
}

/**
 * The I/O loop around a replica. It feeds the replica events and performs its outbox once per event loop iteration (a
 * turn), so that all requests of a turn share one fsync and one write per socket.
 */
export class Member implements LogListener, ConnectionHost {
  readonly logger: Logger;
  readonly throttledLog: RateLimitedLog;
  readonly frameBytesMax: number;
  readonly totals = new Totals();
  /** The bound client ports. */
  ports: Ports = { port: undefined, securePort: undefined };
  /** Present if clients use TLS. */
  acceptor: Pick<TlsAcceptor, 'certificates'> | undefined;
  readonly #config: CoordinatorConfig;
  readonly #replica: Replica;
  readonly #connections = new Map<ConnectionId, ClientConnection>();
  /** Connections whose next frame is deferred to a later turn. */
  readonly #deferred = new Set<ConnectionId>();
  readonly #partialFrames: ByteBudget<ClientConnection>;
  readonly #unread = new ByteBudget<ClientConnection>(UNREAD_BYTES_MAX);
  readonly #perform = () => this.#turn();
  readonly #startedMs = Date.now();
  readonly #storageStatistics: StorageStatistics;
  readonly #pressure: PressureMonitor;
  readonly #audit: MemberOptions['audit'];
  readonly #trace: TraceMask = { value: TRACE_MASK_AT_START };
  readonly #throttle: ConnectThrottle | undefined;
  /** Undefined for a standalone server. */
  readonly #ensembleIo: EnsembleIo | undefined;
  #storage: Storage | undefined;
  /** Set when required state could not be persisted. No further outbox is performed. */
  #persistFailed = false;
  #turnDue = false;
  #isStopping = false;
  /** The times of the first and the latest step of this turn, in milliseconds since the epoch. */
  #turnBegunMs = 0;
  #stepMs = 0;
  /** Frames since the last clock read. */
  #frames = 0;
  #ticking: NodeJS.Timeout | undefined;

  constructor({ config, replica, logger, storageStatistics, machine, audit, restart, disputes }: MemberOptions) {
    this.#config = config;
    this.#replica = replica;
    this.#storageStatistics = storageStatistics;
    this.#audit = audit;
    this.logger = logger;
    this.throttledLog = new RateLimitedLog(logger);
    this.frameBytesMax = config.frameBytesMax;
    this.#partialFrames = new ByteBudget(Math.max(HALF_FRAME_BYTES_MAX, config.frameBytesMax * 2));
    const step = (event: ReplicaEvent) => this.#step(event);
    this.#pressure = new PressureMonitor({ config, machine, replica, logger, step });
    const { dataDirectory, ensemble } = config;
    if (ensemble !== undefined) {
      this.#ensembleIo = new EnsembleIo({ config: ensemble, dataDirectory, logger, step, restart, disputes });
    }
    const { connectThrottle: throttle } = config;
    if (throttle !== undefined) this.#throttle = new ConnectThrottle(throttle, performance.now(), Math.random);
  }

  /**
   * Starts the member after recovery.
   *
   * @throws ListenError if it cannot listen for other members
   */
  async start(storage: Storage): Promise<void> {
    this.#storage = storage;
    const now = Date.now();
    const remembered = this.#replica.start(now);
    await this.#ensembleIo?.start(storage, remembered);
    this.#turnSoon(now);
    this.#pressure.measure();
    this.#ticking = setInterval(() => this.#tick(), Math.max(1, this.#config.tickMs / STEPS_PER_TICK));
  }

  add(connection: ClientConnection): void {
    this.#connections.set(connection.id, connection);
  }

  opened(connection: ClientConnection): void {
    this.totals.handshakes += 1;
    const { id, address, x509 } = connection;
    this.#step({ kind: 'opened', connection: id, address, ...(x509 === undefined ? {} : { x509 }) });
  }

  frame(connection: ConnectionId, bytes: Buffer, start: number, end: number): void {
    const isRecent = this.#turnDue && this.#frames < FRAMES_PER_CLOCK_READ && end - start <= SHORT_FRAME_BYTES_MAX;
    this.#frames = isRecent ? this.#frames + 1 : 1;
    this.#step({ kind: 'frame', connection, bytes, start, end }, isRecent ? this.#stepMs : Date.now());
  }

  heldFrame(connection: ConnectionId, { bytes, start, end, sinceMs }: HeldFrame): void {
    const { requestWaitMsMax = Number.POSITIVE_INFINITY } = this.#config;
    const kind = Date.now() - sinceMs > requestWaitMsMax ? 'late_frame' : 'frame';
    this.#step({ kind, connection, bytes, start, end });
  }

  handshake(bytes: Buffer): 'admitted' | 'throttled' | 'unknown' {
    if (this.#throttle === undefined) return 'admitted';
    const kind = classifyHandshake(bytes);
    if (kind === 'unknown') return 'unknown';
    if (this.#throttle.admits(kind, performance.now())) return 'admitted';
    this.totals.connectionsRejected += 1;
    return 'throttled';
  }

  answer(word: WordRequest): Promise<string> {
    if (word.word === 'cmpr') this.#replica.requestComparison();
    return answer(word, this.report(), this.#config);
  }

  mustWait(connection: ConnectionId): boolean {
    const replies = this.#replica.outbox.replies.get(connection);
    const canProceed =
      this.#stepMs - this.#turnBegunMs < TURN_MS_MAX &&
      (replies === undefined || replies.length < REPLY_BYTES_PER_TURN) &&
      !this.#replica.congested(connection) &&
      (this.#storage?.backlogBytes ?? 0) < BACKLOG_BYTES_MAX;
    if (!canProceed) this.#deferred.add(connection);
    return !canProceed;
  }

  resumeStalled(connection: ConnectionId): void {
    if (this.#replica.stalled(connection)) this.#step({ kind: 'resumed', connection });
  }

  heard(connection: ConnectionId): void {
    this.#step({ kind: 'heard', connection });
  }

  trackPartialFrame(connection: ClientConnection, bytes: number): void {
    if (bytes === 0) return this.#partialFrames.release(connection);
    this.#partialFrames.hold(connection, bytes)?.evict('incomplete requests of all clients exceed the memory budget');
  }

  trackUnsentOutput(connection: ClientConnection, bytes: number): void {
    if (bytes === 0) return this.#unread.release(connection);
    this.#unread.hold(connection, bytes)?.evict('unread responses of all clients exceed the memory budget');
  }

  closed(connection: ClientConnection): void {
    this.#partialFrames.release(connection);
    this.#unread.release(connection);
    this.totals.connectionsDropped += 1;
    this.#connections.delete(connection.id);
    this.#deferred.delete(connection.id);
    // A member that is stopping cannot write the connection's will.
    if (connection.isOpen && !this.#isStopping) this.#step({ kind: 'closed', connection: connection.id });
  }

  persisted(zxid: number): void {
    this.#step({ kind: 'persisted', zxid });
    this.#pressure.measure();
  }

  failed(fault: LogFault): void {
    // Entries queued in this turn fail along with the batch that was being written.
    this.#replica.outbox.entries.length = 0;
    this.#step({ kind: 'storage_failed', fault });
  }

  recovered(): void {
    this.#step({ kind: 'storage_recovered' });
  }

  /** Captures the current state and statistics. */
  report(): CoordinatorReport {
    const status = this.#replica.status();
    const statuses = new Map([...status.eachConnection()].map((one) => [one.id, one] as const));
    const connections = [...this.#connections.values()].map((connection) => {
      const { address, port, transport, sinceMs, stats } = connection;
      return { address, port, transport, sinceMs, stats, status: statuses.get(connection.id) };
    });
    const nowMs = Date.now();
    return new CoordinatorReport({
      config: this.#config,
      ports: this.ports,
      nowMs,
      uptimeMs: nowMs - this.#startedMs,
      totals: this.totals,
      storage: this.#storageStatistics,
      status,
      connections,
      links: this.#ensembleIo?.links ?? [],
      disputes: this.#ensembleIo?.disputes ?? 0,
      invalidFrames: this.#ensembleIo?.invalidFrames ?? 0,
      backlogBytes: this.#storage?.backlogBytes ?? 0,
      pressure: this.#pressure.report(),
      certificates: [...(this.acceptor?.certificates ?? []), ...(this.#ensembleIo?.certificates ?? [])],
      trace: this.#trace,
    });
  }

  /** Completes pending requests, closes all connections, and takes a snapshot. The listeners must already be closed. */
  async stop(): Promise<void> {
    this.#isStopping = true;
    const storage = this.#storage;
    // Leaving the ensemble unsettles the replica, but does not change its tree.
    const isSettled = this.#replica.isSettled && !this.#persistFailed;
    clearInterval(this.#ticking);
    this.#pressure.stop();
    this.#ensembleIo?.stop();
    for (const connection of this.#connections.values()) connection.pause();
    this.#turn();
    const isClosed = (await withTimeout(Promise.resolve(storage?.close()), STOP_MS_MAX)) !== TIMED_OUT;
    this.#turn();
    this.#storage = undefined;
    await withTimeout(Promise.resolve(this.#ensembleIo?.close()), STOP_MS_MAX);
    const open = [...this.#connections.values()];
    for (const connection of open) connection.end();
    await withTimeout(Promise.all(open.map(({ gone }) => gone)), DRAIN_MS_MAX);
    for (const connection of open) connection.destroy();
    if (storage !== undefined && isClosed && isSettled) await this.#snapshotAtStop(storage);
  }

  async #snapshotAtStop(storage: Storage): Promise<void> {
    const late = new AbortController();
    const written = storage.snapshotAtStop(this.#replica.snapshot(), this.#replica.snapshotBytes, late.signal);
    await withTimeout(written, STOP_MS_MAX);
    late.abort();
    await withTimeout(written, DRAIN_MS_MAX);
  }

  #step(event: ReplicaEvent, nowMs = Date.now()): void {
    this.#stepMs = nowMs;
    this.#replica.step(event, nowMs);
    this.#turnSoon(nowMs);
  }

  #turnSoon(now: number): void {
    if (this.#turnDue) return;
    this.#turnDue = true;
    this.#turnBegunMs = now;
    setImmediate(this.#perform);
  }

  /** Performs the outbox, in the order that `Outbox` specifies. */
  #turn(): void {
    this.#turnDue = false;
    this.#turnBegunMs = this.#stepMs;
    const { outbox } = this.#replica;
    const storage = this.#storage;
    if (storage === undefined || this.#persistFailed) return;
    const ensembleIo = this.#ensembleIo;
    if (ensembleIo?.persist(outbox) === false) {
      this.#persistFailed = true;
      return;
    }
    if (outbox.entries.length > 0) storage.append(outbox.entries);
    ensembleIo?.send(outbox.zab);
    for (const [id, intervalMs] of outbox.paces) this.#connections.get(id)?.pace(intervalMs);
    for (const [id, writer] of outbox.replies) this.#connections.get(id)?.send(writer.take());
    for (const id of outbox.closing) this.#connections.get(id)?.end();
    for (const id of outbox.stalled) this.#deferred.add(id);
    for (const note of outbox.notes) this.#note(note);
    for (const note of outbox.audit) this.#audit?.(note);
    outbox.clear();
    ensembleIo?.remember(this.#replica.lineage);
    ensembleIo?.applyBackpressure();
    ensembleIo?.wakeIn(this.#replica.wakeInMs);
    const { snapshotBytes } = this.#replica;
    if (storage.isSnapshotDue(snapshotBytes) && this.#replica.isSettled) {
      void storage.snapshot(this.#replica.snapshot(), snapshotBytes);
    }
    if (this.#deferred.size > 0) this.#wake();
  }

  #note(note: SessionNote | QuotaNote): void {
    if (note.kind === 'beyond_quota') return this.#logQuotaExcess(note.excess);
    const { kind, session, connection: id } = note;
    if (kind === 'expired') this.totals.sessionsExpired += 1;
    else if (kind === 'denied') this.totals.authFailures += 1;
    const connection = id === undefined ? undefined : this.#connections.get(id);
    const client = connection === undefined ? undefined : `${connection.address}:${connection.port}`;
    const facts = { session: `0x${session}`, client };
    if (kind === 'over_watched') {
      const message = 'watch limit exceeded; disconnected the client with the most watches';
      this.throttledLog.warn({ event: 'watch_limit_exceeded', ...facts }, message);
    } else if (kind === 'denied') {
      this.throttledLog.warn(
        { event: 'client_auth_failed', ...facts },
        'client failed to authenticate; connection closed',
      );
    } else this.logger.debug(facts, `session ${kind}`);
  }

  /** The replica reports at most one quota violation per second. */
  #logQuotaExcess(excess: QuotaNote['excess']): void {
    if (excess.limit === 'soft')
      this.logger.warn({ event: 'soft_quota_exceeded', ...excess }, 'soft quota exceeded; write accepted');
    else this.logger.warn({ event: 'hard_quota_exceeded', ...excess }, 'hard quota exceeded; write rejected');
  }

  /** Resumes deferred connections in round-robin order. */
  #wake(): void {
    for (const id of [...this.#deferred]) {
      if (this.#stepMs - this.#turnBegunMs >= TURN_MS_MAX) return;
      this.#deferred.delete(id);
      this.#connections.get(id)?.resume();
    }
  }

  #keepClientsAlive(): void {
    const nowMs = Date.now();
    let spareBytes = READ_AHEAD_BYTES_MAX;
    for (const { heldBytes } of this.#connections.values()) spareBytes -= heldBytes;
    for (const connection of this.#connections.values()) spareBytes -= connection.keepAlive(nowMs, spareBytes);
  }

  #tick(): void {
    this.#pressure.measure();
    this.#keepClientsAlive();
    this.#step({ kind: 'tick' });
    const silentSince = Date.now() - HANDSHAKE_TICKS_MAX * this.#config.tickMs;
    for (const connection of this.#connections.values()) {
      if (connection.stats.begun || connection.sinceMs >= silentSince) continue;
      this.totals.silentConnections += 1;
      connection.destroy();
    }
  }
}
