import { formatZxid, invariant, unreachable } from '@reeve/base';
import { Reader } from '@reeve/wire';
import { Confirmations } from '../confirmations.ts';
import type { LinkId } from '../event.ts';
import type { Entry, Origin } from '../host.ts';
import { appendStart, type EpochStart } from '../lineage.ts';
import type { Member } from '../member.ts';
import type { MemberId, Membership } from '../membership.ts';
import type { Message } from '../message.ts';
import type { Notification } from '../notification.ts';
import type { Quorum } from '../quorum.ts';
import { announceEpoch, sendHistory } from '../send-history.ts';
import { compareVotes } from '../vote.ts';
import { counterOf, epochOf, firstZxid, nextZxid } from '../zxid.ts';
import { type LeadingPhase, STATUS_PHASES } from './leading-phase.ts';
import type { LearnerLink } from './learner-link.ts';
import { Learners } from './learners.ts';
import type { EarlyLink, Election, OpenedLink, Received, Role, RoleStatus } from './role.ts';

type MessageOfKind<K extends Message['kind']> = Extract<Message, { kind: K }>;

/** A leader resigns at this counter value, which it reaches only if no quorum lets it roll over to a new epoch. */
const COUNTER_MAX = 2 ** 32 - 65_536;

/** The leader: establishes an epoch, synchronizes learners, proposes and commits. */
export class LeaderRole implements Role {
  readonly #member: Member;
  readonly #election: Election;
  readonly #early: readonly EarlyLink[];
  readonly #startedMs: number;
  readonly #learners = new Learners();
  readonly #payload = new Reader();
  readonly #confirmations: Confirmations;
  /** Participants that have moved on to a later election round and will not join. */
  readonly #inLaterRound = new Set<MemberId>();
  #phase: LeadingPhase = 'discovering';
  #epoch = 0;
  /** The current epoch stored on this member's disk. */
  #begun = 0;
  /** The next epoch, which learners were asked to promise while this one continues. */
  #rollingTo: number | undefined;
  /** The epoch starts that are announced to learners. The last one holds only once this leader is established. */
  #starts: readonly EpochStart[] = [];
  #quorum: Quorum;
  #pingAtMs: number;

  constructor(member: Member, { election, early }: { election: Election; early: readonly EarlyLink[] }) {
    this.#member = member;
    this.#election = election;
    this.#early = early;
    this.#startedMs = member.nowMs;
    this.#pingAtMs = member.nowMs + member.options.pingIntervalMs;
    this.#quorum = member.jointQuorum();
    this.#confirmations = new Confirmations(member, this.#learners);
  }

  get wakeAtMs(): number | undefined {
    return this.#learners.size === 0 && this.#member.alone ? undefined : this.#pingAtMs;
  }

  get lastProposed(): number {
    return Math.max(this.#member.history.last, this.#member.issued);
  }

  /** The zxid of the next proposal. An epoch's counter starts at 1. */
  get nextZxid(): number {
    const last = this.lastProposed;
    return this.#member.isStandalone || epochOf(last) === this.#epoch ? nextZxid(last) : firstZxid(this.#epoch);
  }

  linkTo(peer: MemberId): LinkId | undefined {
    return this.#learners.hasCaughtUp(peer) ? this.#learners.of(peer)?.link : undefined;
  }

  begin(): void {
    const member = this.#member;
    if (member.isStandalone) return this.#establishStandalone();
    for (const early of this.#early) {
      const learner = this.#adopt(early);
      if (early.join !== undefined) this.#joined(learner, early.join);
    }
    this.#discover();
  }

  end(): void {
    const { host, history } = this.#member;
    for (const { link } of this.#learners.all) this.#member.close(link);
    if (this.#phase === 'established') host.looks();
    else this.#member.failures += 1;
    history.forgetHeld();
  }

  notified({ from, state, round }: Notification): void {
    const member = this.#member;
    if (state !== 'looking') return;
    member.notify(from, this.#election, 'leading');
    if (this.#phase === 'established' || round <= this.#election.round || this.#learners.of(from) !== undefined) return;
    this.#inLaterRound.add(from);
    // A member that has not dialled in time may be down, and waiting for it would keep the others from a new election.
    const awaitsDials = member.nowMs - this.#startedMs < member.dialTimeoutMs;
    const mayJoin = (id: MemberId) =>
      id === member.id || this.#learners.of(id) !== undefined || (awaitsDials && !this.#inLaterRound.has(id));
    if (!member.quorum.reached(mayJoin)) this.#resign('too many members started a new election');
  }

  opened({ link, peer, origin }: OpenedLink): void {
    if (origin === 'dialled') return this.#member.close(link);
    const earlier = this.#learners.of(peer);
    if (earlier !== undefined) this.#disconnect(earlier, 'it reconnected');
    if (!this.#member.turning) this.#adopt({ link, peer });
  }

  closed(link: LinkId): void {
    const learner = this.#learners.at(link);
    if (learner !== undefined) this.#removeLearner(learner, 'the connection was closed');
  }

  timer(): void {
    const { nowMs, awakeMs, options } = this.#member;
    if (this.wakeAtMs === undefined) return;
    for (const silent of this.#learners.silent(awakeMs, options)) this.#disconnect(silent, 'it timed out');
    if (this.#member.turning) return;
    if (this.#phase !== 'established' && nowMs - this.#startedMs >= options.initTimeoutMs) {
      return this.#resign(`no quorum formed within ${options.initTimeoutMs} ms`);
    }
    if (this.#phase === 'established' && !this.#hearsQuorum()) {
      return this.#resign(`no quorum was heard for ${options.leaderTimeoutMs} ms`);
    }
    if (nowMs < this.#pingAtMs) return;
    this.#pingAtMs = nowMs + options.pingIntervalMs;
    this.#confirmations.ping();
  }

  advanced(): void {
    this.#release();
    this.#establish();
    this.#advance();
  }

  status(): RoleStatus {
    const { awakeMs, id } = this.#member;
    return {
      role: this.#member.membership.members.length === 1 ? 'alone' : 'leading',
      phase: STATUS_PHASES[this.#phase],
      leader: id,
      learners: this.#learners.all.map((learner) => learner.status(this.#member.roleOf(learner.peer), awakeMs)),
    };
  }

  propose(entry: Entry, origin: Origin | undefined, membership: Membership | undefined): void {
    invariant(this.#phase === 'established', 'only an established leader proposes');
    invariant(entry.zxid === this.nextZxid, 'proposals are numbered without gaps');
    const member = this.#member;
    member.issued = entry.zxid;
    if (membership !== undefined) this.#leaveStandalone();
    if (member.isStandalone) return member.history.pass(entry);
    const { zxid, payload } = entry;
    const { history } = member;
    history.append({ zxid, origin, membership }, this.#payload.reset(payload));
    member.tally.proposed(zxid, payload.length, member.nowMs);
    if (membership !== undefined) this.#quorum = member.jointQuorum();
    const index = history.recent.end - 1;
    this.#learners.forListening(({ link }) => history.recent.writeProposal(index, member.outbox.writer(link)));
    if (this.#rollingTo === undefined && counterOf(zxid) >= member.options.counterRollAt) this.#roll();
    if (counterOf(zxid) >= COUNTER_MAX) this.#resign('the epoch has no zxids left');
  }

  /** Checks that a quorum still follows, then calls the host's `confirmed`. */
  confirm(token: number): void {
    this.#confirmations.confirm(token, this.#quorum);
  }

  receiving(link: LinkId): void {
    const learner = this.#learners.at(link);
    if (learner !== undefined) learner.heardMs = this.#member.awakeMs;
  }

  received({ link, message, reader }: Received): void {
    const learner = this.#learners.at(link);
    if (learner === undefined || this.#member.turning) return;
    learner.heardMs = this.#member.awakeMs;
    switch (message.kind) {
      case 'ack':
        return this.#acked(learner, message.zxid);
      case 'pong':
        return this.#confirmations.ponged(learner, message.round, this.#quorum);
      case 'carried':
        return this.#carried(learner, reader);
      case 'join':
        return this.#joined(learner, message);
      case 'promise':
        return this.#promised(learner, message);
      case 'ack_epoch':
        return this.#ackedEpoch(learner, message);
      case 'rolled':
        learner.rolledTo = message.epoch;
        return this.#completeRoll();
      case 'epoch':
      case 'truncate':
      case 'snapshot':
      case 'slice':
      case 'snapshot_end':
      case 'propose':
      case 'commit':
      case 'new_leader':
      case 'up_to_date':
      case 'ping':
      case 'roll':
        return this.#disconnect(learner, 'it sent a leader message');
      default:
        return unreachable(message);
    }
  }

  /** A leader that is cut off must release its clients as soon as the others can replace it. */
  #hearsQuorum(): boolean {
    const { id: self, awakeMs, options, quorum } = this.#member;
    const heardMs = quorum.least((id) => (id === self ? awakeMs : (this.#learners.of(id)?.heardMs ?? 0)));
    return awakeMs - heardMs < options.leaderTimeoutMs;
  }

  #establishStandalone(): void {
    const { history } = this.#member;
    this.#epoch = epochOf(this.lastProposed);
    this.#begun = this.#epoch;
    history.commit(history.last);
    this.#lead();
  }

  /** Once a second member exists, this member must persist its epochs and keep its log for others. */
  #leaveStandalone(): void {
    const member = this.#member;
    if (!member.isStandalone) return;
    this.#epoch = epochOf(this.nextZxid);
    this.#begun = this.#epoch;
    member.promise({ acceptedEpoch: this.#epoch, currentEpoch: this.#epoch });
  }

  #adopt(link: { link: LinkId; peer: MemberId }): LearnerLink {
    this.#inLaterRound.delete(link.peer);
    return this.#learners.add(link, this.#member.awakeMs);
  }

  #joined(learner: LearnerLink, join: MessageOfKind<'join'>): void {
    if (learner.phase.kind !== 'joining') return this.#disconnect(learner, 'it sent a second join request');
    learner.phase = { kind: 'joining', join };
    this.#leaveStandalone();
    // The learner may have promised this epoch to another leader, or its promise was lost, so it cannot be counted.
    if (this.#phase === 'asking' && join.acceptedEpoch >= this.#epoch) this.#phase = 'discovering';
    if (this.#phase === 'discovering') this.#discover();
    else this.#ask(learner);
  }

  #discover(): void {
    if (this.#phase !== 'discovering') return;
    const joined = (id: MemberId) => id === this.#member.id || this.#learners.hasJoined(id);
    if (!this.#quorum.reached(joined)) return;
    this.#epoch = this.#freshEpoch();
    this.#member.promise({ acceptedEpoch: this.#epoch });
    this.#phase = 'asking';
    for (const learner of this.#learners.all) this.#ask(learner);
    this.#synchronize();
  }

  /** Returns an epoch higher than any that this member or a joining learner has accepted. */
  #freshEpoch(): number {
    const { acceptedEpoch } = this.#member.epochs;
    return Math.max(acceptedEpoch, epochOf(this.lastProposed), this.#learners.acceptedEpochMax) + 1;
  }

  /**
   * Sends a learner the epoch to promise, unless it already has it. During a rollover that is the new epoch, which may
   * need this learner's promise. An earlier promise of that epoch, to any leader, does not count.
   */
  #ask(learner: LearnerLink): void {
    const { phase } = learner;
    if (phase.kind === 'catching_up' || phase.kind === 'caught_up') return;
    const epoch = this.#rollingTo ?? this.#epoch;
    const join = this.#learners.joinOf(learner.peer);
    if (phase.kind === 'joining' ? join === undefined : phase.epoch === epoch) return;
    const promisedMax = this.#rollingTo === undefined ? epoch : epoch - 1;
    if (join !== undefined && join.acceptedEpoch > promisedMax) return this.#askForLater(learner);
    learner.phase = { kind: 'asked', epoch };
    const { host, starts } = this.#member;
    const history = { cluster: host.clusterId(), lastZxid: this.#member.history.last, starts };
    this.#member.send(learner.link, { kind: 'epoch', epoch, history });
  }

  /** A learner that has promised a later epoch can only follow in a still later one. */
  #askForLater({ peer }: LearnerLink): void {
    if (this.#phase === 'established') this.#roll();
    else this.#resign(`member ${peer} has promised a later epoch`);
  }

  #promised(learner: LearnerLink, promise: MessageOfKind<'promise'>): void {
    const { phase } = learner;
    if (phase.kind !== 'asked') return this.#disconnect(learner, 'it sent an unexpected promise');
    // The learner is about to receive a later epoch.
    if (promise.epoch !== phase.epoch) return;
    const { epoch, counted, currentEpoch, lastZxid } = promise;
    learner.phase = { kind: 'promised', epoch, counted, log: promise };
    learner.recovering = promise.recovering;
    if (counted && !promise.recovering) learner.rolledTo = epoch;
    const isRolling = epoch === this.#rollingTo;
    if (this.#phase !== 'asking' && !isRolling) return this.#syncLearner(learner);
    // A learner with a newer history may have it from a later leader that had a quorum. This leader must not continue
    // without it.
    const own = this.#member.ownVote;
    const theirs = { leader: this.#member.id, epoch: currentEpoch, zxid: lastZxid };
    if (this.#member.roleOf(learner.peer) === 'participant' && compareVotes(theirs, own) > 0) {
      return this.#resign(
        `member ${learner.peer} has a newer history: epoch ${currentEpoch}, zxid ${formatZxid(lastZxid)}`,
      );
    }
    if (isRolling) return this.#completeRoll();
    this.#synchronize();
  }

  /** With a quorum of promises, no other member can lead this or an earlier epoch, so this history is authoritative. */
  #synchronize(): void {
    if (this.#phase !== 'asking') return;
    const hasPromised = (id: MemberId) => id === this.#member.id || this.#learners.hasPromised(id);
    if (!this.#quorum.reached(hasPromised)) return;
    const remembers = (id: MemberId) => !(id === this.#member.id ? this.#member : this.#learners.of(id))?.recovering;
    const isFounding = !this.#quorum.some((id) => hasPromised(id) && remembers(id));
    const matches = (id: MemberId) => {
      const phase = this.#learners.of(id)?.phase;
      return id === this.#member.id || (phase?.kind === 'promised' && phase.log.lastZxid === this.#member.history.last);
    };
    if (!isFounding && !this.#quorum.covered({ present: hasPromised, remembers, matches })) return;
    this.#phase = 'synchronizing';
    this.#beginEpoch();
    for (const learner of this.#learners.all) this.#syncLearner(learner);
    this.#establish();
  }

  #beginEpoch(): void {
    const { history, starts, options } = this.#member;
    this.#starts = appendStart(starts, { epoch: this.#epoch, after: history.last, tag: options.tag });
    history.beginEpoch(this.#epoch);
    this.#release();
  }

  #announceEpoch(learner: LearnerLink): void {
    announceEpoch(this.#member, learner, { epoch: this.#epoch, starts: this.#starts });
  }

  /** Sends a learner the history, after which it receives every proposal. */
  #syncLearner(learner: LearnerLink): void {
    const { phase } = learner;
    const { history } = this.#member;
    if (phase.kind !== 'promised') return;
    // Entries that are no longer in memory can only be sent in a snapshot, so they must be applied first.
    if (history.applied < history.recent.base || this.#rollingTo !== undefined) return;
    if (phase.epoch < this.#epoch) return this.#ask(learner);
    learner.phase = { kind: 'catching_up' };
    sendHistory(this.#member, learner, phase.log);
    if (this.#phase === 'established') {
      this.#member.send(learner.link, { kind: 'commit', zxid: history.committed });
    }
    this.#announceEpoch(learner);
  }

  #ackedEpoch(learner: LearnerLink, { zxid }: MessageOfKind<'ack_epoch'>): void {
    if (!learner.listens) return this.#disconnect(learner, 'it sent an unexpected acknowledgement');
    learner.acked = Math.max(learner.acked, zxid);
    if (learner.phase.kind === 'catching_up') {
      learner.phase = { kind: 'caught_up' };
      if (this.#phase === 'established') this.#sendUpToDate(learner);
    }
    this.#establish();
    this.#advance();
  }

  #sendUpToDate(learner: LearnerLink): void {
    this.#member.send(learner.link, { kind: 'up_to_date', zxid: this.#member.history.committed });
    const facts = { acked: formatZxid(learner.acked), epoch: this.#epoch };
    this.#member.info({ event: 'member_follows', ...facts }, `member ${learner.peer} follows`);
  }

  /** The leader acts as its own learner: its disk acknowledgements count only after the same epoch gate. */
  #release(): void {
    this.#member.history.release((epoch) => {
      this.#member.promise({ currentEpoch: epoch });
      this.#begun = epoch;
    });
  }

  #establish(): void {
    if (this.#phase !== 'synchronizing') return;
    const isSynced = (id: MemberId) =>
      id === this.#member.id ? this.#begun === this.#epoch : this.#learners.hasCaughtUp(id);
    if (!this.#quorum.reached(isSynced)) return;
    const { history } = this.#member;
    history.commit(history.last);
    for (const learner of this.#learners.all) {
      if (learner.caughtUp) this.#sendUpToDate(learner);
      else if (learner.listens) this.#member.send(learner.link, { kind: 'commit', zxid: history.committed });
    }
    this.#lead();
  }

  /** Delivers the inherited log, which is now committed, and starts proposing. */
  #lead(): void {
    const member = this.#member;
    const { history, nowMs } = member;
    this.#phase = 'established';
    member.serves();
    member.starts = this.#starts;
    member.noteCommitted();
    history.deliver(member, history.committed, (change) => member.reconfigure(change));
    this.#quorum = member.jointQuorum();
    const facts = { epoch: this.#epoch, last: formatZxid(history.last), tookMs: nowMs - this.#startedMs };
    member.info({ event: 'leading', ...facts }, 'leading the ensemble');
    member.host.leads(this.#epoch);
    for (const learner of this.#learners.all) {
      this.#ask(learner);
      this.#syncLearner(learner);
    }
    this.#resignUnlessParticipant();
  }

  #acked(learner: LearnerLink, zxid: number): void {
    if (!learner.caughtUp) return this.#disconnect(learner, 'it sent an unexpected acknowledgement');
    learner.acked = Math.max(learner.acked, zxid);
    this.#advance();
  }

  /** Advances the commit point, if a quorum has acknowledged more. */
  #advance(): void {
    if (this.#phase !== 'established') return;
    const member = this.#member;
    const { history } = member;
    const acked = this.#quorum.least((id) => {
      if (id === member.id) return history.persisted;
      const learner = this.#learners.of(id);
      return learner?.caughtUp ? learner.acked : 0;
    });
    // A reconfiguration also waits for the leader's own disk, because its client may request the next one immediately.
    const change = history.recent.changeAfter(history.persisted);
    const agreed = change === undefined ? acked : Math.min(acked, change - 1);
    if (agreed > history.committed) {
      const entries = history.recent.indexAfter(agreed) - history.recent.indexAfter(history.committed);
      member.tally.committed(agreed, entries, member.nowMs);
      history.commit(agreed);
      this.#learners.forListening(({ link }) => member.send(link, { kind: 'commit', zxid: agreed }));
    }
    member.noteCommitted();
    this.#apply(history.applicable);
  }

  #apply(zxid: number): void {
    const member = this.#member;
    if (zxid <= member.history.applied) return;
    const changes = member.history.applyUpTo(zxid);
    member.host.agreed(zxid);
    for (const membership of changes) member.reconfigure(membership);
    if (changes.length > 0) this.#quorum = member.jointQuorum();
    for (const learner of this.#learners.all) this.#syncLearner(learner);
    if (changes.length > 0) this.#resignUnlessParticipant();
  }

  #resignUnlessParticipant(): void {
    if (this.#member.roleOf(this.#member.id) !== 'participant') return this.#resign('it is no longer a participant');
    this.#resignWithoutQuorum();
  }

  #carried(learner: LearnerLink, reader: Reader): void {
    if (!learner.caughtUp) return this.#disconnect(learner, 'it sent a request before synchronizing');
    if (!this.#member.deliverToHost(learner.peer, reader)) this.#disconnect(learner, 'it sent a malformed message');
  }

  /** Asks learners to promise a new epoch while proposals continue in the current one. */
  #roll(): void {
    const epoch = this.#freshEpoch();
    this.#rollingTo = epoch;
    this.#member.promise({ acceptedEpoch: epoch });
    const facts = { from: this.#epoch, to: epoch, last: formatZxid(this.lastProposed) };
    this.#member.info({ event: 'epoch_begins', ...facts }, 'starting a new epoch');
    for (const learner of this.#learners.all) {
      if (learner.listens) this.#member.send(learner.link, { kind: 'roll', epoch });
      else this.#ask(learner);
    }
    this.#completeRoll();
  }

  #completeRoll(): void {
    const epoch = this.#rollingTo;
    if (epoch === undefined) return;
    const promised = (id: MemberId) => id === this.#member.id || this.#learners.of(id)?.rolledTo === epoch;
    if (!this.#quorum.reached(promised)) return;
    this.#rollingTo = undefined;
    this.#epoch = epoch;
    this.#beginEpoch();
    this.#member.starts = this.#starts;
    for (const learner of this.#learners.all) {
      if (learner.listens) this.#announceEpoch(learner);
      this.#ask(learner);
      this.#syncLearner(learner);
    }
  }

  /** Closes the link to a learner. */
  #disconnect(learner: LearnerLink, why: string): void {
    this.#member.close(learner.link);
    this.#removeLearner(learner, why);
  }

  #removeLearner(learner: LearnerLink, why: string): void {
    this.#learners.remove(learner);
    const facts = { why, phase: learner.phase.kind };
    this.#member.warn({ event: 'member_lost', ...facts }, `member ${learner.peer} stopped following`);
    if (this.#phase !== 'established') return;
    this.#resignWithoutQuorum();
  }

  #resignWithoutQuorum(): void {
    const follows = (id: MemberId) => id === this.#member.id || this.#learners.hasCaughtUp(id);
    if (!this.#member.quorum.reached(follows)) this.#resign('the quorum was lost');
  }

  #resign(why: string): void {
    if (this.#member.turning) return;
    this.#member.warn({ event: 'leadership_lost', why, epoch: this.#epoch }, 'stopped leading; looking for a leader');
    this.#member.turn({ to: 'looking', why: `stopped leading: ${why}` });
  }
}
