import { formatZxid } from '@reeve/base';
import { type Reader, WireError, type Writer } from '@reeve/wire';
import type { LinkId } from './event.ts';
import { History } from './history.ts';
import type { ZabHost } from './host.ts';
import { type EpochStart, excludes } from './lineage.ts';
import type { MemberId, Membership } from './membership.ts';
import { beginMessage, type Message, writeMessage } from './message.ts';
import type { Notification, Vote } from './notification.ts';
import type { Obstacle } from './obstacle.ts';
import type { ZabOptions } from './options.ts';
import type { Epochs, ZabNote, ZabOutbox } from './outbox.ts';
import { Quorum } from './quorum.ts';
import type { EarlyLink, Election, Transition } from './roles/role.ts';
import { Tally } from './tally.ts';
import { compareVotes } from './vote.ts';
import { epochOf } from './zxid.ts';

/** A member that waits for its peers wakes once per ping interval. A gap of more intervals than this is a stall. */
const STALL_PINGS = 2;

/** The state that a member keeps across roles: its log, epochs, membership and clock. */
export class Member {
  readonly options: ZabOptions;
  readonly host: ZabHost;
  readonly outbox: ZabOutbox;
  readonly history: History;
  readonly tally = new Tally();
  /** Advanced only by events. */
  nowMs = 0;
  /** A clock that stops while this process stalls. Silence is measured on it, so that no peer is blamed for a stall. */
  awakeMs = 0;
  round = 0;
  /** Consecutive failed attempts to lead or follow. */
  failures = 0;
  /** The last zxid that this member assigned as leader, committed or not. */
  issued = 0;
  /** Everything up to this zxid is known to be committed, and is on disk. No leader may remove it. */
  committed = 0;
  starts: readonly EpochStart[] = [];
  #recovering = false;
  #obstacle: Obstacle | undefined;
  /** The obstacles logged since this member last served. */
  readonly #logged = new Set<Obstacle['code']>();
  /** The candidates that this member could not follow. */
  readonly #shunned = new Map<MemberId, { readonly vote: Vote; readonly untilMs: number }>();
  #membership: Membership;
  #quorum: Quorum;
  #epochs: Epochs | undefined;
  #next: Transition | undefined;

  constructor(options: ZabOptions, host: ZabHost, outbox: ZabOutbox) {
    this.options = options;
    this.host = host;
    this.outbox = outbox;
    this.history = new History(outbox, options);
    this.#membership = options.membership;
    this.#quorum = new Quorum([options.membership]);
    this.#epochs = options.epochs;
  }

  get id(): MemberId {
    return this.options.id;
  }

  /** Works out what this member still knows. Call it once the log is loaded. */
  recall(): void {
    const { epochs, lineage } = this.options;
    const { last } = this.history;
    const committed = lineage?.committed ?? 0;
    // Restored or imported data comes without epochs, and is all committed.
    this.committed = epochs === undefined ? last : Math.min(committed, last);
    this.starts = (lineage?.starts ?? []).filter((start) => !excludes(start, last));
    if (this.isStandalone) return;
    const hasLostLog = committed > last;
    this.#recovering = epochs === undefined || hasLostLog || (epochs.currentEpoch === 0 && epochs.acceptedEpoch > 0);
    if (hasLostLog) this.promise({});
  }

  /** Whether this member may have made promises and acknowledged entries that its disk does not show. */
  get recovering(): boolean {
    return this.#recovering;
  }

  /** The cluster whose data this member has. A partial copy from an interrupted first synchronization is no data. */
  get cluster(): string | undefined {
    const hasData = this.#recovering ? this.committed > 0 : this.history.last > 0;
    return hasData ? this.host.clusterId() : undefined;
  }

  get obstacle(): Obstacle | undefined {
    return this.#obstacle;
  }

  /** Reports why this member cannot serve, until it does. */
  obstructed(obstacle: Obstacle): void {
    const { code, message } = obstacle;
    this.#obstacle = obstacle;
    if (this.#logged.has(code)) return;
    this.#logged.add(code);
    this.warn({ event: 'member_blocked', code }, `not serving: ${message}`);
  }

  /** Records that this member has begun to lead or follow. */
  serves(): void {
    this.failures = 0;
    this.#obstacle = undefined;
    this.#logged.clear();
    this.#shunned.clear();
    this.tally.serves(this.nowMs);
  }

  /** Advances `committed`. Only valid while serving, when the log is known to match the leader's. */
  noteCommitted(): void {
    this.committed = Math.max(this.committed, Math.min(this.history.committed, this.history.persisted));
  }

  /** Ignores a vote for a while, so that the other members can elect another leader. */
  shun(vote: Vote, forMs: number): void {
    this.#shunned.set(vote.leader, { vote, untilMs: this.nowMs + forMs });
  }

  shuns(vote: Vote): boolean {
    const shunned = this.#shunned.get(vote.leader);
    return shunned !== undefined && this.nowMs < shunned.untilMs && compareVotes(vote, shunned.vote) === 0;
  }

  advanceClock(nowMs: number): void {
    this.awakeMs += Math.min(Math.max(0, nowMs - this.nowMs), this.options.pingIntervalMs * STALL_PINGS);
    this.nowMs = nowMs;
  }

  get membership(): Membership {
    return this.#membership;
  }

  /** The quorum of the current membership. A reconfiguration in progress needs `jointQuorum`. */
  get quorum(): Quorum {
    return this.#quorum;
  }

  /** Returns the joint quorum of the current membership and all proposed ones. */
  jointQuorum(): Quorum {
    const { history } = this;
    const decided = Math.max(history.applied, this.#membership.version);
    return new Quorum([this.#membership, ...history.recent.membershipsAfter(decided)]);
  }

  /** A non-member is treated as an observer: it may follow but does not vote. */
  roleOf(id: MemberId): 'participant' | 'observer' {
    return this.#membership.members.find((member) => member.id === id)?.role ?? 'observer';
  }

  belongs(id: MemberId): boolean {
    return this.#membership.members.some((member) => member.id === id);
  }

  /**
   * Whether this is a standalone server that never had a peer. No other member can hold an entry that it lost, so it
   * needs no epochs and keeps no recent log.
   */
  get isStandalone(): boolean {
    return this.#epochs === undefined && this.#membership.members.length === 1 && this.belongs(this.id);
  }

  /** Whether this member is a quorum by itself. */
  get alone(): boolean {
    return this.#quorum.reached((id) => id === this.id);
  }

  get epochs(): Epochs {
    if (this.#epochs !== undefined && !this.#recovering) return this.#epochs;
    const epoch = epochOf(this.history.last);
    const accepted = this.#epochs?.acceptedEpoch ?? this.options.epochFloor ?? 0;
    return { acceptedEpoch: Math.max(epoch, accepted), currentEpoch: epoch };
  }

  /**
   * Updates the epochs. They reach the disk before any message of the same outbox is sent. A current epoch ends the
   * recovery, because it is set only once the leader's history is on disk.
   */
  promise(epochs: Partial<Epochs>): void {
    this.#epochs = { ...this.epochs, ...epochs };
    if (epochs.currentEpoch !== undefined) this.#recovering = false;
    this.outbox.epochs = this.#recovering ? { ...this.#epochs, currentEpoch: 0 } : this.#epochs;
  }

  /** Applies a membership. An older one is ignored, because a learner may receive a newer one first. */
  reconfigure(membership: Membership): void {
    if (membership.version <= this.#membership.version) return;
    this.#membership = membership;
    this.#quorum = new Quorum([membership]);
    const facts = { version: formatZxid(membership.version), members: membershipText(membership) };
    this.info({ event: 'membership_changed', ...facts }, 'the membership changed');
    this.host.reconfigured(membership);
  }

  /** Requests a role change at the end of the step. The first request wins. */
  turn(to: Transition): void {
    this.#next ??= to;
  }

  /**
   * Requests a new election. During a snapshot transfer the host holds part of the leader's history, while the disk
   * holds the complete history that this member acknowledged. Only the disk can be trusted, so the member reloads.
   */
  lookAgain(why: string): void {
    if (this.history.disk !== 'replacing') return this.turn({ to: 'looking', why });
    this.turn({ to: 'failed', failure: 'reload_needed', why: `during a snapshot transfer: ${why}` });
  }

  /** Whether a role change is pending. */
  get turning(): boolean {
    return this.#next !== undefined;
  }

  takeTransition(): Transition | undefined {
    const next = this.#next;
    this.#next = undefined;
    return next;
  }

  send(link: LinkId, message: Message): void {
    writeMessage(this.outbox.writer(link), message);
  }

  /** Sends a message whose tail is written by `rest`. */
  sendWith(link: LinkId, message: Message, rest: (writer: Writer) => void): void {
    const writer = this.outbox.writer(link);
    const start = beginMessage(writer, message);
    rest(writer);
    writer.endFrame(start);
  }

  /** Passes a peer host's message to the local host. Returns false if it is malformed. */
  deliverToHost(from: MemberId, reader: Reader): boolean {
    try {
      this.host.carried(from, reader);
      return true;
    } catch (error) {
      if (error instanceof WireError) return false;
      throw error;
    }
  }

  close(link: LinkId): void {
    this.outbox.closing.push(link);
  }

  /** Sends this member's vote. */
  notify(to: MemberId, { vote, round, cluster }: Election, state: Notification['state']): void {
    const own = { membership: this.#membership, cluster: this.cluster ?? cluster, recovering: this.#recovering };
    this.outbox.notifications.set(to, { from: this.id, vote, round, state, ...own, lastZxid: this.history.last });
  }

  notifyAll(election: Election, state: Notification['state']): void {
    for (const { id } of this.#membership.members) if (id !== this.id) this.notify(id, election, state);
  }

  info(facts: ZabNote['facts'], message: string): void {
    this.outbox.notes.push({ level: 'info', message, facts });
  }

  warn(facts: ZabNote['facts'], message: string): void {
    this.outbox.notes.push({ level: 'warn', message, facts });
  }

  /** This member's vote for itself. */
  get ownVote(): Vote {
    return { leader: this.id, epoch: this.epochs.currentEpoch, zxid: this.history.last };
  }

  /** How long it may take to reach an elected leader. It is short, because that leader may have died during the election. */
  get dialTimeoutMs(): number {
    const { initTimeoutMs, resendMsMax } = this.options;
    return Math.min(initTimeoutMs, this.failures === 0 ? resendMsMax / 2 : resendMsMax);
  }

  /** Closes links that others opened in the expectation that this member would lead. */
  closeEarlyLinks(links: Iterable<EarlyLink>): void {
    for (const { link } of links) this.close(link);
  }
}

function membershipText({ members }: Membership): string {
  return members.map(({ id, role }) => `${id}:${role}`).join(' ');
}
