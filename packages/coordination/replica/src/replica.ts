import { invariant, unreachable } from '@reeve/base';
import {
  aclBypass,
  decodeTxn,
  estimateSnapshotBytes,
  Pressure,
  QuotaGuard,
  type Snapshot,
  type SnapshotLoader,
  Tree,
  takeSnapshot,
  Watches,
} from '@reeve/tree';
import { NO_SESSION, type Reader, type SessionId } from '@reeve/wire';
import { type Entry, type Lineage, type MemberId, type Membership, Zab, type ZabHost } from '@reeve/zab';
import { AuditTrail } from './auth/audit.ts';
import { Authenticator } from './auth/authenticator.ts';
import { ClientFrames } from './clients/client-frames.ts';
import type { ClientService } from './clients/client-service.ts';
import { Connection, type Forwarded, type Proposal } from './clients/connection.ts';
import { Connections } from './clients/connections.ts';
import { ReplyOrder } from './clients/reply-order.ts';
import { ReplyWriter } from './clients/reply-writer.ts';
import { Comparisons } from './comparison/comparisons.ts';
import type { ConnectionId, ReplicaEvent, StorageFault } from './event.ts';
import { LeaderService, type StepContext } from './leader-service.ts';
import { LearnerRequests } from './learner-requests.ts';
import { defaultOp, LearnerService } from './learner-service.ts';
import type { ReplicaOptions } from './options.ts';
import { Outbox } from './outbox.ts';
import { ProposalQueue } from './proposal-queue.ts';
import { NO_PARTS, Proposer } from './proposer.ts';
import { ReadOnly } from './read-only.ts';
import type { EnsembleState } from './reconfiguration.ts';
import { Recovery } from './recovery.ts';
import { SessionCloser } from './session-closer.ts';
import { Sessions } from './sessions.ts';
import { buildStatus, type ReplicaStatus } from './status.ts';
import { Syncs } from './syncs.ts';

/**
 * One ensemble member as a state machine: sessions, reply ordering, the tree and replication. All input arrives through
 * `step`, and all effects are left in `outbox`, which the caller must perform and clear promptly. Several steps may
 * share one outbox.
 *
 * @example
 * replica.step({ kind: 'frame', connection, bytes, start, end }, now);
 * storage.append(replica.outbox.entries);
 */
export class Replica {
  readonly outbox = new Outbox();
  readonly #options: ReplicaOptions;
  readonly #context: StepContext;
  readonly #tree = new Tree();
  readonly #watches = new Watches();
  readonly #pressure: Pressure;
  readonly #connections: Connections;
  readonly #sessions: Sessions;
  readonly #zab: Zab;
  readonly #proposals: ProposalQueue;
  readonly #proposer: Proposer;
  readonly #replyWriter: ReplyWriter;
  readonly #order: ReplyOrder;
  readonly #closer: SessionCloser;
  readonly #authenticator: Authenticator;
  readonly #frames: ClientFrames;
  readonly #syncs: Syncs;
  readonly #learners: LearnerRequests;
  readonly #leaderService: LeaderService;
  readonly #audit: AuditTrail | undefined;
  readonly #comparisons: Comparisons;
  readonly #recovery: Recovery;
  #cluster: string | undefined;
  #phase: 'loading' | 'running' = 'loading';
  #learnerService: LearnerService | undefined;
  /** When the member last entered the looking state, on the session clock. */
  #lookingSinceMs = 0;
  /** The first number for requests forwarded to a leader. */
  #firstRequest = 0;

  constructor(options: ReplicaOptions) {
    this.#options = options;
    const { outbox } = this;
    const { requiredSchemes } = options;
    const tree = this.#tree;
    const pressure = new Pressure(tree, options.classifyWrite);
    this.#pressure = pressure;
    const context: StepContext = { nowMs: 0, fault: undefined, secret: options.sessionSecret };
    const sessionPassword = (session: SessionId) => options.sessionPassword(session, context.secret);
    const connections = new Connections({ outbox, watches: this.#watches, requiredSchemes });
    const sessions = new Sessions(options.firstSessionId, options.tickMs);
    const zab = new Zab(options.zab, this.#host(), outbox.zab);
    const proposals = new ProposalQueue({ zab, outbox, outstandingMax: options.outstandingMax });
    const isChangeable = options.reconfiguration === 'offered' && !isStandalone(options);
    const ensembleState = isChangeable ? () => this.#ensembleState() : undefined;
    const quotas = this.#quotaGuard();
    const proposer = new Proposer({ tree, rules: options, proposals, quotas, pressure, ensembleState });
    const replyWriter = new ReplyWriter({
      hasOwner: options.saslServer?.ownerOffer !== undefined,
      tree,
      watches: this.#watches,
      pressure,
      outbox,
      connections,
      sessionPassword,
    });
    const order = new ReplyOrder({ replyWriter, connections, outbox });
    const closer = new SessionCloser({ tree, sessions, connections, proposer, order, outbox });
    const audit = options.audit === 'on' ? new AuditTrail(outbox.audit) : undefined;
    const syncs = new Syncs({
      zab,
      proposals,
      connections,
      pass: (barrier) => order.pass(barrier),
      answer: (learner, { request, zxid }) => this.#learners.tell(learner, { kind: 'synced', request, zxid }),
    });
    const shared = { options, context, sessionPassword, sessions, connections, proposals, proposer, closer, syncs };
    const { id } = options.zab;
    this.#comparisons = new Comparisons({
      id,
      tree,
      zab,
      outbox,
      standing: options.standing ?? 'trusted',
      isEnabled: options.comparisons !== 'off',
    });
    this.#learners = new LearnerRequests({ ...shared, id, zab, pressure, comparisons: this.#comparisons });
    this.#leaderService = new LeaderService({
      ...shared,
      id,
      tree,
      replyWriter,
      order,
      audit,
      outbox,
      moved: (from, session) => this.#learners.moved(from, session),
    });
    this.#context = context;
    this.#connections = connections;
    this.#sessions = sessions;
    this.#zab = zab;
    this.#proposals = proposals;
    this.#proposer = proposer;
    this.#replyWriter = replyWriter;
    this.#order = order;
    this.#closer = closer;
    this.#syncs = syncs;
    const authenticator = new Authenticator({ replyWriter, connections, options, tree });
    this.#authenticator = authenticator;
    this.#frames = new ClientFrames({ options, tree, sessions, connections, order, outbox, authenticator });
    const holds = isStandalone(options) ? 'nothing' : 'back';
    this.#recovery = new Recovery(tree, { holds, readPlace: options.readPlace });
    if (audit !== undefined) this.#audit = audit;
  }

  /**
   * Starts the replica once everything on disk is loaded. `step` may be called from now on.
   *
   * @returns the newest membership found on disk, committed or not
   */
  start(now: number): Membership | undefined {
    invariant(this.#phase === 'loading', 'a replica is started only once');
    this.#phase = 'running';
    this.#advanceClock(now);
    this.#firstRequest = now * REQUESTS_PER_MS;
    const remembered = this.#recovery.end(this.#zab);
    if (this.#options.divergedZxid !== undefined) this.#comparisons.withdraw(this.#options.divergedZxid);
    this.#zab.start(this.#sessions.elapsedMs);
    return remembered;
  }

  /**
   * Handles one event.
   *
   * @param now milliseconds since the epoch; the timestamp of every change that this step proposes
   */
  step(event: ReplicaEvent, now: number): void {
    invariant(this.#phase === 'running', 'a replica is started before its first step');
    this.#advanceClock(now);
    switch (event.kind) {
      case 'frame':
        return this.#frames.take(event);
      case 'late_frame':
        return this.#frames.takeLate(event);
      case 'persisted':
        this.#frames.waitingBytes = 0;
        return this.#zab.step(event, this.#sessions.elapsedMs);
      case 'zab':
        return this.#replicate(event.event);
      case 'opened':
        return this.#opened(event);
      case 'closed':
        return this.#closed(event.connection);
      case 'resumed':
        return this.#resumed(event.connection);
      case 'heard':
        return this.#heard(event.connection);
      case 'measured':
        return this.#pressure.measured(event.resources);
      case 'tick':
        return this.#tick();
      case 'storage_failed':
        return this.#storageFailed(event.fault);
      case 'storage_recovered':
        return this.#storageRecovered();
      default:
        return unreachable(event);
    }
  }

  /** The lineage to store for the next start. */
  get lineage(): Lineage {
    return this.#zab.lineage;
  }

  /** The delay until the next replication timer event is due. */
  get wakeInMs(): number | undefined {
    return this.#zab.wakeInMs;
  }

  /**
   * Whether the server should stop reading from a connection because too many requests are unanswered. Call it after
   * each turn, for both active and paused connections.
   */
  congested(id: ConnectionId): boolean {
    if (this.#outstanding() >= this.#options.requestsMax) return true;
    const connection = this.#connections.get(id);
    if (connection?.phase === 'returning') return true;
    const waiting = connection?.waiting.length ?? 0;
    if (waiting > this.#options.requestsPerConnectionMax) return true;
    if (waiting === 0) return false;
    const { outstandingBytes } = this.#learnerService ?? this.#proposals;
    if (outstandingBytes > UNCOMMITTED_BYTES_MAX && !isStandalone(this.#options)) return true;
    return this.#outstanding() > this.#options.writesMax || this.#frames.waitingBytes > WAITING_BYTES_MAX;
  }

  /** Whether the member leads or follows, and its data is not disputed. Only then is it fit for a snapshot. */
  get isSettled(): boolean {
    const { service } = this.#frames;
    return service !== undefined && !(service instanceof ReadOnly) && !this.#comparisons.isDisputed;
  }

  /** The memory that the znodes take, and the value at which the smallest member starts to refuse writes. */
  get memory(): Pick<ReplicaStatus, 'memoryBytes' | 'capacityBytes'> & { readonly footprintBytes: number } {
    const { memoryBytes, footprint: footprintBytes } = this.#tree;
    return { memoryBytes, footprintBytes, capacityBytes: this.#pressure.capacityBytes };
  }

  /** Whether a connection's replies are held until it is stepped `resumed`. */
  stalled(id: ConnectionId): boolean {
    return this.#connections.get(id)?.answers === 'stalled';
  }

  /** Returns the data behind the four-letter words and metrics. */
  status(): ReplicaStatus {
    return buildStatus({
      tree: this.#tree,
      pressure: this.#pressure,
      watches: this.#watches,
      connections: this.#connections,
      sessions: this.#sessions,
      outstanding: this.#outstanding(),
      pendingZnodes: this.#proposer.pendingZnodes,
      fault: this.#context.fault,
      zab: this.#zab.status(this.#sessions.elapsedMs),
      comparison: this.#comparisons.status,
      service: this.#frames.service instanceof ReadOnly ? 'reading' : 'any',
    });
  }

  /** Makes a leader begin a comparison of the replicas at its next timer event. */
  requestComparison(): void {
    this.#comparisons.request();
  }

  /** An estimate of the size of a snapshot. */
  get snapshotBytes(): number {
    return estimateSnapshotBytes(this.#tree);
  }

  /** Starts a fuzzy snapshot. Its slices may be read between steps. */
  snapshot(): Snapshot {
    return takeSnapshot(this.#tree);
  }

  /**
   * Returns a snapshot loader. Feed it the slices, call `finish`, then `replay` the later entries. Only before `start`.
   */
  restore(): SnapshotLoader {
    return this.#recovery.begin();
  }

  /**
   * Replays a log entry. Call in zxid order, before `start`. Entries covered by the snapshot are skipped.
   *
   * @throws WireError if the payload is not a transaction
   */
  replay(entry: Entry): void {
    this.#recovery.replay(entry);
  }

  /** Makes a standalone server continue after `zxid`, unless it is already past it. Call it just before `start`. */
  skipTo(zxid: number): void {
    invariant(isStandalone(this.#options), 'the zxids of an ensemble follow its epochs');
    this.#tree.lastZxid = Math.max(this.#tree.lastZxid, zxid);
  }

  #replicate(event: Extract<ReplicaEvent, { kind: 'zab' }>['event']): void {
    const { elapsedMs } = this.#sessions;
    if (event.kind === 'timer') this.#comparisons.advance(elapsedMs);
    else if (event.kind === 'link_opened') this.#comparisons.linkOpened(event.peer);
    this.#zab.step(event, elapsedMs);
  }

  #opened({ connection: id, address, x509 }: Extract<ReplicaEvent, { kind: 'opened' }>): void {
    const connection = new Connection(id, address, this.#options.requestsPerConnectionMax);
    if (this.#options.accessLists === 'skipped') connection.prove(aclBypass);
    if (x509 !== undefined) this.#authenticator.certified(connection, x509);
    this.#connections.add(connection);
  }

  #closed(id: ConnectionId): void {
    const connection = this.#connections.get(id);
    if (connection === undefined) return;
    this.#frames.executeWill(connection);
    this.#connections.forget(connection);
  }

  #heard(id: ConnectionId): void {
    const session = this.#connections.get(id)?.session;
    if (session !== undefined) this.#sessions.touch(session);
  }

  #resumed(id: ConnectionId): void {
    const connection = this.#connections.get(id);
    if (connection !== undefined) this.#order.resume(connection);
  }

  /** Rate-limits quota notes, because some clients retry immediately. */
  #quotaGuard(): QuotaGuard | undefined {
    if (this.#options.quotas === 'counted') return undefined;
    let quietUntil = 0;
    return new QuotaGuard(this.#tree.quotas, (excess) => {
      const { nowMs } = this.#context;
      if (nowMs < quietUntil) return;
      quietUntil = nowMs + QUOTA_NOTE_INTERVAL_MS;
      this.outbox.notes.push({ kind: 'beyond_quota', excess });
    });
  }

  /** The callbacks for `Zab`. All are called within a step. */
  #host(): ZabHost {
    return {
      agreed: (zxid) => this.#agreed(zxid),
      committed: (zxid, payload, request) => this.#committed(zxid, payload, request),
      leads: () => this.#lead(),
      follows: (leader) => this.#follow(leader),
      looks: () => this.#look(),
      carried: (from, reader) => this.#onMemberMessage(from, reader),
      confirmed: (token) => this.#syncs.confirmed(token),
      clusterId: () => this.#clusterId(),
      writeShared: (writer) => writer.buffer(this.#context.secret),
      readShared: (reader) => this.#adoptSecret(reader.buffer()),
      snapshot: () => takeSnapshot(this.#tree),
      restore: () => this.#beginRestore(),
      restoreSlice: (slice) => this.#recovery.slice(slice),
      restored: () => this.#recovery.finish(),
      reconfigured: (membership) => {
        this.outbox.membership = membership;
        this.#pressure.keepMembers(membership.members.map(({ id }) => id));
      },
    };
  }

  #agreed(zxid: number): void {
    for (;;) {
      const next = this.#proposals.takeCommitted(zxid);
      if (next === undefined) return;
      if (next.kind === 'proposal') this.#commit(next, next);
      else this.#order.pass(next);
    }
  }

  #committed(zxid: number, payload: Reader, request: number | undefined): void {
    const { session, xid, timeMs, txn } = decodeTxn(payload);
    const item = request === undefined ? undefined : this.#learnerService?.take(request);
    const op = item?.op ?? defaultOp(txn);
    const parts = item?.parts ?? NO_PARTS;
    this.#commit({ kind: 'proposal', zxid, session, xid, timeMs, txn, op, parts, connection: item?.connection }, item);
    this.#learnerService?.applied(zxid);
  }

  #commit(proposal: Proposal, item: Proposal | Forwarded | undefined): void {
    const { connection } = proposal;
    if (connection !== undefined && item !== undefined) this.#order.flushBefore(connection, item);
    this.#replyWriter.apply(proposal);
    this.#proposer.applied(proposal.zxid);
    this.#comparisons.applied(proposal.zxid);
    // Only the leader audits changes that no local client requested.
    if (item !== undefined) this.#audit?.committed(proposal, item);
    if (connection !== undefined && item !== undefined) this.#order.settle(connection, proposal, item);
    if (this.#learnerService !== undefined) this.#trackSession(proposal);
    else if (proposal.op === 'closeSession') this.#closer.committed(proposal, this.#context.nowMs);
    if (proposal.txn.kind === 'close_session') this.#learners.ended(proposal.session);
  }

  /** Updates a learner's session table from a committed transaction. */
  #trackSession({ session: id, txn }: Proposal): void {
    if (txn.kind === 'create_session') this.#sessions.open(id, txn.timeoutMs);
    const session = txn.kind === 'close_session' ? this.#sessions.get(id) : undefined;
    if (session !== undefined) this.#closer.ended(session);
  }

  #serve(service: ClientService): void {
    this.#disconnectAll();
    this.#sessions.reset(this.#tree.sessions);
    this.#frames.service = service;
  }

  /** Empties the tree to receive a snapshot. No reads are served until it is complete and this member follows. */
  #beginRestore(): void {
    this.#disconnectAll();
    this.#frames.service = undefined;
    this.#lookingSinceMs = Number.POSITIVE_INFINITY;
    if (this.#comparisons.acceptSnapshot()) this.#recovery.begin();
  }

  /** Disconnects all clients on a role change. They reconnect here or elsewhere. */
  #disconnectAll(): void {
    for (const connection of [...this.#connections.values()]) this.#connections.close(connection);
  }

  #lead(): void {
    this.#serve(this.#leaderService);
    this.#comparisons.leads();
    this.#frames.admission = this.#options.leaderServes === 'clients' ? 'open' : 'closed';
    const { membership, role } = this.#zab.status(this.#sessions.elapsedMs);
    this.#proposer.finishRestore(this.#context.nowMs);
    if (role !== 'alone') this.#proposer.describe(membership, this.#context.nowMs);
  }

  #ensembleState(): EnsembleState {
    const status = this.#zab.status(this.#sessions.elapsedMs);
    const change = this.#proposer.isDescribing ? 'under_way' : 'none';
    return { status, change, readPlace: this.#options.readPlace };
  }

  #follow(leader: MemberId): void {
    this.#learnerService = new LearnerService({
      leader,
      zab: this.#zab,
      sessions: this.#sessions,
      connections: this.#connections,
      proposals: this.#proposals,
      replyWriter: this.#replyWriter,
      order: this.#order,
      audit: this.#audit,
      outbox: this.outbox,
      pressure: this.#pressure,
      comparisons: this.#comparisons,
      firstRequest: this.#firstRequest,
      outstandingMax: this.#options.outstandingMax,
      lastApplied: () => this.#tree.lastZxid,
    });
    this.#serve(this.#learnerService);
    this.#comparisons.follows(leader);
  }

  /** Enters the looking state. The outcome of all outstanding requests is unknown. */
  #look(): void {
    this.#firstRequest = this.#learnerService?.nextRequest ?? this.#firstRequest;
    this.#learnerService = undefined;
    this.#frames.service = undefined;
    this.#frames.admission = 'open';
    this.#lookingSinceMs = this.#sessions.elapsedMs;
    this.#disconnectAll();
    this.#proposer.abandon();
    this.#audit?.abandoned();
    this.#closer.forget();
    this.#syncs.forget();
    this.#learners.forget();
    this.#comparisons.looks();
  }

  #onMemberMessage(from: MemberId, reader: Reader): void {
    if (this.#learnerService === undefined) this.#learners.told(from, reader);
    else this.#learnerService.told(reader);
  }

  /** A one-way function of the session secret, which all members of a cluster share: the password of no session. */
  #clusterId(): string {
    this.#cluster ??= this.#options.sessionPassword(NO_SESSION, this.#context.secret).toString('hex', 0, 8);
    return this.#cluster;
  }

  /** Adopts the leader's session secret, so that a session can continue on any member. */
  #adoptSecret(secret: Buffer | null): void {
    if (secret === null || secret.equals(this.#context.secret)) return;
    this.#context.secret = Buffer.from(secret);
    this.#cluster = undefined;
    this.outbox.secret = this.#context.secret;
  }

  #outstanding(): number {
    return this.#learnerService?.outstanding ?? this.#proposals.outstanding;
  }

  #advanceClock(now: number): void {
    this.#context.nowMs = now;
    const sleptMs = this.#sessions.advance(now);
    this.#zab.pass(this.#sessions.elapsedMs);
    if (sleptMs > 0) this.#zab.slept(sleptMs);
  }

  #tick(): void {
    this.#pressure.tick(this.#sessions.elapsedMs);
    this.#comparisons.advance(this.#sessions.elapsedMs);
    this.#watches.sweep(SWEPT_PER_STEP_MAX);
    if (this.#watches.pairs > this.#options.watchesMax) this.#closeHeaviestWatcher();
    if (this.#frames.service === undefined) this.#enterReadOnlyMode();
    this.#frames.service?.tick();
  }

  /** Enters ZooKeeper's read-only mode after a delay without a quorum, if enabled. */
  #enterReadOnlyMode(): void {
    const { readOnlyMode, tickMs } = this.#options;
    const hasWaited = this.#sessions.elapsedMs - this.#lookingSinceMs >= Math.max(READ_ONLY_AFTER_MS, tickMs);
    if (readOnlyMode === 'disabled' || !hasWaited || this.#comparisons.hasDiverged) return;
    this.#frames.service = new ReadOnly({
      sessions: this.#sessions,
      connections: this.#connections,
      replyWriter: this.#replyWriter,
      order: this.#order,
    });
  }

  #closeHeaviestWatcher(): void {
    const connection = this.#connections.get(this.#watches.heaviest() ?? -1);
    if (connection === undefined) return;
    this.outbox.notes.push({ kind: 'over_watched', session: connection.sessionId, connection: connection.id });
    this.#connections.close(connection);
  }

  /**
   * Outstanding writes may or may not be durable, so their clients must not receive an error (docs/internals/adr/0014).
   */
  #storageFailed(fault: StorageFault): void {
    this.#context.fault = fault;
    this.#frames.waitingBytes = 0;
    if (!isStandalone(this.#options)) return this.#zab.step({ kind: 'storage_failed' }, this.#sessions.elapsedMs);
    this.#audit?.abandoned();
    for (const item of this.#proposer.abandon()) {
      if (item.connection !== undefined) this.#connections.close(item.connection);
      if (item.kind !== 'proposal') continue;
      if (item.op === 'connect') this.#sessions.remove(item.session);
      else if (item.op === 'closeSession') this.#closer.abandoned(item);
    }
  }

  #storageRecovered(): void {
    this.#context.fault = undefined;
    this.#sessions.touchAll();
    if (!isStandalone(this.#options)) this.#zab.step({ kind: 'storage_recovered' }, this.#sessions.elapsedMs);
  }
}

/** Minimum interval between quota notes. */
const QUOTA_NOTE_INTERVAL_MS = 1000;
/** How long a member looks for a quorum before entering read-only mode, or one tick if longer (as in ZooKeeper). */
const READ_ONLY_AFTER_MS = 2000;
/** Maximum number of closed connections' watches removed per step. */
const SWEPT_PER_STEP_MAX = 20_000;
/** Bytes of requests waiting for the disk above which every connection with such a request is congested. */
const WAITING_BYTES_MAX = 64 * 1024 * 1024;
/**
 * The same limit for the writes that wait for a quorum. They queue on the links between members, where they delay every
 * other client's writes, and where a flood would otherwise grow until the leader disconnects all its followers.
 */
const UNCOMMITTED_BYTES_MAX = 2 * 1024 * 1024;
/** More than a learner can forward per millisecond, so a restarted process starts above all earlier numbers. */
const REQUESTS_PER_MS = 1000;

/** Whether this is a standalone server, where an entry commits once it is on the local disk. */
function isStandalone({ zab }: ReplicaOptions): boolean {
  return zab.membership.members.length === 1;
}
