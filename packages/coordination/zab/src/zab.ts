import { invariant, unreachable } from '@reeve/base';
import { Reader, WireError, type Writer } from '@reeve/wire';
import type { ZabEvent } from './event.ts';
import type { Entry, Origin, ZabHost } from './host.ts';
import type { Lineage } from './lineage.ts';
import { Member } from './member.ts';
import type { MemberId, Membership } from './membership.ts';
import { beginMessage, type Message, readMessage } from './message.ts';
import type { Obstacle } from './obstacle.ts';
import type { ZabOptions } from './options.ts';
import type { ZabOutbox } from './outbox.ts';
import { ElectionRole } from './roles/election-role.ts';
import { FailedRole } from './roles/failed-role.ts';
import { LeaderRole } from './roles/leader-role.ts';
import { LearnerRole } from './roles/learner-role.ts';
import type { Transition } from './roles/role.ts';
import type { ZabStatus } from './status.ts';

const NEVER_MS = Number.POSITIVE_INFINITY;

/**
 * One member's side of the Zab protocol. All input arrives through `step`. Effects are left in the outbox, which
 * several steps may share. Commits are delivered to the host within the step.
 *
 * @example
 * const zab = new Zab(options, host, outbox);
 * zab.startAfter(snapshot.zxid);
 * for (const entry of log) zab.logged(entry);
 * zab.start(nowMs);
 * zab.step({ kind: 'persisted', zxid }, nowMs);
 */
export class Zab {
  readonly #member: Member;
  readonly #reader = new Reader();
  #role: ElectionRole | LeaderRole | LearnerRole | FailedRole | undefined;
  #isWithdrawn = false;
  #carrying: { readonly writer: Writer; readonly start: number } | undefined;

  constructor(options: ZabOptions, host: ZabHost, outbox: ZabOutbox) {
    this.#member = new Member(options, host, outbox);
  }

  /** Sets the last zxid that the host has applied, and the membership at that point. Call before `logged`. */
  startAfter(zxid: number, membership?: Membership): void {
    this.#member.history.startAfter(zxid);
    if (membership !== undefined) this.#member.reconfigure(membership);
  }

  /**
   * Adds a logged entry that the host has not applied, with its membership if it is a reconfiguration. Call before
   * `start`.
   */
  logged(entry: Entry, membership?: Membership): void {
    this.#member.history.logged(entry, membership);
  }

  /** Starts the member. A standalone server commits its log and leads immediately; others start an election. */
  start(nowMs: number): void {
    invariant(this.#role === undefined, 'Zab is started only once');
    this.#member.nowMs = nowMs;
    this.#member.recall();
    this.#member.turn({ to: 'looking', why: 'startup' });
    this.#settle();
  }

  /** Handles one event. `nowMs` comes from a monotonic clock with any origin. */
  step(event: ZabEvent, nowMs: number): void {
    const member = this.#member;
    member.advanceClock(nowMs);
    this.#handle(event);
    this.#settle();
    member.history.watch(nowMs, event.kind === 'persisted' ? 'persisted' : 'other');
  }

  /**
   * Reports that the process was paused, or its clock jumped, for time that no step counted. Another leader may have
   * been elected meanwhile, and queued messages are too old to prove otherwise. So after a pause longer than the sync
   * timeout, the member starts a new election.
   */
  slept(ms: number): void {
    const { alone, options } = this.#member;
    const serves = this.#role instanceof LeaderRole || this.#role instanceof LearnerRole;
    if (alone || !serves || ms < options.syncTimeoutMs) return;
    const why = `the process was paused for ${Math.round(ms)} ms`;
    this.#member.warn({ event: 'process_slept', why }, 'the process was suspended; looking for a leader again');
    this.#member.lookAgain(why);
    this.#settle();
  }

  /**
   * Takes this member out of the ensemble for good, at the end of the current or next step. It then neither votes nor
   * writes to its disk. May be called before `start`.
   */
  withdraw(obstacle: Obstacle): void {
    this.#isWithdrawn = true;
    this.#member.obstructed(obstacle);
    this.#member.turn({ to: 'failed', failure: 'withdrawn', why: obstacle.code });
  }

  /** Updates the clock between steps, so that proposals are timed correctly. */
  pass(nowMs: number): void {
    this.#member.advanceClock(nowMs);
  }

  get membership(): Membership {
    return this.#member.membership;
  }

  /** The lineage to store for the next start. Nothing needs to wait for that write. */
  get lineage(): Lineage {
    return { committed: this.#member.committed, starts: this.#member.starts };
  }

  /** The delay from the last step until a `timer` event is due. Undefined if none is needed. */
  get wakeInMs(): number | undefined {
    const { nowMs, turning } = this.#member;
    if (turning) return 0;
    const atMs = Math.min(this.#role?.wakeAtMs ?? NEVER_MS, this.#diskDeadlineMs);
    return atMs === NEVER_MS ? undefined : Math.max(0, atMs - nowMs);
  }

  /** The last zxid in this member's log. */
  get lastLogged(): number {
    return this.#member.history.last;
  }

  /** The last zxid assigned by this leader. */
  get lastProposed(): number {
    return this.#leaderRole().lastProposed;
  }

  /** The zxid of a leader's next proposal. */
  get nextZxid(): number {
    return this.#leaderRole().nextZxid;
  }

  /**
   * Proposes an entry with `nextZxid`. Valid on a leader, between `ZabHost.leads` and `ZabHost.looks`.
   *
   * @param membership the new membership, for a reconfiguration. Until it commits, the current one must agree too.
   */
  propose(entry: Entry, origin?: Origin, membership?: Membership): void {
    this.#leaderRole().propose(entry, origin, membership);
  }

  /** Checks that a quorum still follows this leader. The answer is `ZabHost.confirmed` or `ZabHost.looks`. */
  confirm(token: number): void {
    this.#leaderRole().confirm(token);
  }

  /** Whether there is a link for host messages to a peer. */
  isLinked(peer: MemberId): boolean {
    return this.#role?.linkTo(peer) !== undefined;
  }

  /**
   * Starts a host message to a peer. Write the body to the returned writer, then call `endCarry`. The message is
   * ordered with proposals and commits. Returns undefined without a link: a leader has one to each synchronized
   * learner, and a learner has one to its leader.
   */
  carry(to: MemberId): Writer | undefined {
    const link = this.#role?.linkTo(to);
    if (link === undefined || this.#member.turning) return undefined;
    const writer = this.#member.outbox.writer(link);
    this.#carrying = { writer, start: beginMessage(writer, { kind: 'carried' }) };
    return writer;
  }

  /** Finishes the message started by `carry`. */
  endCarry(): void {
    invariant(this.#carrying !== undefined, 'carry() was called');
    this.#carrying.writer.endFrame(this.#carrying.start);
    this.#carrying = undefined;
  }

  status(nowMs: number): ZabStatus {
    const member = this.#member;
    member.advanceClock(Math.max(member.nowMs, nowMs));
    const { epochs, history, membership, tally } = member;
    const { servingSinceMs } = tally;
    const { role = 'looking', phase = 'electing', leader, learners = [] } = this.#role?.status() ?? {};
    return {
      role,
      phase,
      leader,
      learners,
      epoch: epochs.currentEpoch,
      acceptedEpoch: epochs.acceptedEpoch,
      lastLogged: history.last,
      lastCommitted: history.committed,
      membership,
      clusterId: member.cluster,
      recovering: member.recovering,
      obstacle: member.obstacle,
      servingMs: servingSinceMs === undefined ? undefined : member.nowMs - servingSinceMs,
      tally,
    };
  }

  #leaderRole(): LeaderRole {
    invariant(this.#role instanceof LeaderRole, 'this member leads');
    return this.#role;
  }

  #handle(event: ZabEvent): void {
    const role = this.#role;
    invariant(role !== undefined, 'Zab is started before its first step');
    const { history } = this.#member;
    switch (event.kind) {
      case 'message':
        return this.#message(event);
      case 'persisted':
        history.persist(event.zxid);
        return this.#advanced();
      case 'truncated':
        history.truncated();
        return this.#advanced();
      case 'installed':
        if (history.disk === 'replacing') history.replaced();
        return this.#advanced();
      case 'notified':
        return role.notified(event.notification);
      case 'link_opened':
        return role.opened(event);
      case 'link_closed':
        return role.closed(event.link);
      case 'receiving':
        return role instanceof LearnerRole || role instanceof LeaderRole ? role.receiving(event.link) : undefined;
      case 'reading':
        return role instanceof LearnerRole ? role.reading(event.state) : undefined;
      case 'storage_failed':
        return this.#storageFailed();
      case 'storage_recovered':
        return role instanceof FailedRole ? role.recovered() : undefined;
      case 'timer':
        return this.#timer();
      default:
        return unreachable(event);
    }
  }

  #message({ link, bytes, start, end }: Extract<ZabEvent, { kind: 'message' }>): void {
    const message = tryReadMessage(this.#reader.reset(bytes, start, end));
    if (message !== undefined) return this.#role?.received({ link, message, reader: this.#reader });
    this.#member.warn({ event: 'member_message_invalid', link }, 'invalid message from a member; connection closed');
    this.#member.close(link);
    this.#role?.closed(link);
  }

  #advanced(): void {
    this.#member.history.watch(this.#member.nowMs, 'persisted');
    this.#role?.advanced();
  }

  /** Pending writes are lost, and the member can acknowledge nothing more. */
  #storageFailed(): void {
    const { history } = this.#member;
    if (this.#role instanceof FailedRole && !this.#role.waits) return;
    const failure = history.disk === 'open' ? 'storage_failed' : 'reload_needed';
    const why = 'the log cannot be written';
    this.#member.warn({ event: 'agreement_left', why }, 'left the ensemble until the disk recovers');
    this.#member.turn({ to: 'failed', failure, why });
  }

  /** When a stalled disk times out. A member that is a quorum by itself never gives up. */
  get #diskDeadlineMs(): number {
    const { history, options, alone } = this.#member;
    if (alone || this.#role instanceof FailedRole || history.silentSinceMs === undefined) return NEVER_MS;
    return history.silentSinceMs + options.syncTimeoutMs;
  }

  #timer(): void {
    const { nowMs, options } = this.#member;
    if (nowMs < this.#diskDeadlineMs) return this.#role?.timer();
    const why = `the disk has not responded for ${options.syncTimeoutMs} ms`;
    this.#member.warn({ event: 'agreement_left', why }, 'left the ensemble until the disk recovers');
    this.#member.turn({ to: 'failed', failure: 'disk_silent', why });
  }

  /** Performs pending role changes, so that each step leaves a settled role. */
  #settle(): void {
    for (let next = this.#member.takeTransition(); next !== undefined; next = this.#member.takeTransition()) {
      this.#member.tally.turned(next.to, this.#member.nowMs);
      this.#role?.end();
      this.#role = this.#become(next);
      this.#role.begin();
    }
  }

  #become(next: Transition): ElectionRole | LeaderRole | LearnerRole | FailedRole {
    const member = this.#member;
    if (this.#isWithdrawn) return new FailedRole(member, 'withdrawn');
    switch (next.to) {
      case 'looking':
        return new ElectionRole(member, next.why);
      case 'leading':
        return new LeaderRole(member, next);
      case 'learning':
        return new LearnerRole(member, next.election);
      case 'failed':
        if (next.failure === 'storage_failed') member.history.forgetUnpersisted();
        return new FailedRole(member, next.failure);
      default:
        return unreachable(next);
    }
  }
}

function tryReadMessage(reader: Reader): Message | undefined {
  try {
    return readMessage(reader);
  } catch (error) {
    if (error instanceof WireError) return undefined;
    throw error;
  }
}
