import { formatZxid, unreachable } from '@reeve/base';
import type { Reader } from '@reeve/wire';
import type { LinkId } from '../event.ts';
import { type EpochStart, type LeaderHistory, lacksWrites, readStarts } from '../lineage.ts';
import type { Member } from '../member.ts';
import type { MemberId } from '../membership.ts';
import type { Message } from '../message.ts';
import type { Notification } from '../notification.ts';
import { leaderLacksWrites, type Obstacle, otherCluster } from '../obstacle.ts';
import { SnapshotTransfer } from '../snapshot-transfer.ts';
import type { Election, OpenedLink, Received, Role, RoleStatus } from './role.ts';

type MessageOfKind<K extends Message['kind']> = Extract<Message, { kind: K }>;

/** A learner's progress in joining its leader. */
type Phase =
  | { readonly kind: 'dialling' }
  | { readonly kind: 'joining' }
  /** It has promised an epoch and is receiving the leader's history. */
  | { readonly kind: 'catching_up' }
  /** It has the history on disk and acknowledges new entries. It serves once everything up to `upTo` is applied. */
  | { readonly kind: 'caught_up'; readonly upTo: number | undefined }
  | { readonly kind: 'following' };

const STATUS_PHASES = {
  dialling: 'discovering',
  joining: 'discovering',
  catching_up: 'synchronizing',
  caught_up: 'synchronizing',
  following: 'serving',
} as const satisfies Record<Phase['kind'], RoleStatus['phase']>;

/** A follower or observer: synchronizes with the leader's history, then receives its proposals. */
export class LearnerRole implements Role {
  readonly #member: Member;
  readonly #election: Election;
  readonly #leader: MemberId;
  readonly #startedMs: number;
  #phase: Phase = { kind: 'dialling' };
  #link: LinkId | undefined;
  #transfer: SnapshotTransfer | undefined;
  /** The leader's epoch starts. They hold only once it is established. */
  #starts: readonly EpochStart[] | undefined;
  /** Whether the server has stopped reading from the leader, whose silence then means nothing. */
  #isPaused = false;
  /** When the link opened or the leader was last heard, on the member's `awakeMs` clock. */
  #heardMs: number;
  #keptAliveMs: number;
  /** Whether part of a message has arrived since the last keep-alive. */
  #isReceiving = false;

  constructor(member: Member, election: Election) {
    this.#member = member;
    this.#election = election;
    this.#leader = election.vote.leader;
    this.#startedMs = member.nowMs;
    this.#heardMs = member.awakeMs;
    this.#keptAliveMs = member.nowMs;
  }

  get wakeAtMs(): number {
    const { nowMs, options } = this.#member;
    return Math.min(this.#keptAliveMs + options.pingIntervalMs, nowMs + this.#leftMs);
  }

  /** The time until the current phase times out. Joining gets more, because the leader waits for its disk then. */
  get #leftMs(): number {
    const { nowMs, awakeMs, options } = this.#member;
    const { initTimeoutMs, syncTimeoutMs, leaderTimeoutMs } = options;
    const silentMs = awakeMs - this.#heardMs;
    switch (this.#phase.kind) {
      case 'dialling':
        return this.#member.dialTimeoutMs - silentMs;
      case 'joining':
        return this.#startedMs + initTimeoutMs - nowMs;
      case 'catching_up':
        return initTimeoutMs - silentMs;
      case 'caught_up':
        return syncTimeoutMs - silentMs;
      case 'following':
        return (this.#isPaused ? syncTimeoutMs : leaderTimeoutMs) - silentMs;
      default:
        return unreachable(this.#phase);
    }
  }

  linkTo(member: MemberId): LinkId | undefined {
    return member === this.#leader && this.#phase.kind === 'following' ? this.#link : undefined;
  }

  begin(): void {
    this.#member.outbox.dial = { leader: this.#leader };
  }

  end(): void {
    const member = this.#member;
    member.outbox.dial = { leader: undefined };
    if (this.#link !== undefined) member.close(this.#link);
    if (this.#phase.kind === 'following') member.host.looks();
    else member.failures += 1;
    member.history.forgetHeld();
  }

  notified({ from, state, vote, round }: Notification): void {
    const member = this.#member;
    if (state === 'looking') member.notify(from, this.#election, this.#state);
    if (from !== this.#leader || (this.#phase.kind !== 'dialling' && this.#phase.kind !== 'joining')) return;
    const looksAgain = state === 'looking' && round > this.#election.round;
    const prefersAnother = round >= this.#election.round && vote.leader !== this.#leader;
    if (looksAgain || prefersAnother) this.#leave('it is not the leader');
  }

  opened({ link, peer, origin }: OpenedLink): void {
    const member = this.#member;
    if (origin === 'accepted' || peer !== this.#leader || this.#phase.kind !== 'dialling') return member.close(link);
    this.#link = link;
    this.#phase = { kind: 'joining' };
    this.#heardMs = member.awakeMs;
    member.send(link, {
      kind: 'join',
      role: member.roleOf(member.id),
      acceptedEpoch: member.epochs.acceptedEpoch,
      membershipVersion: member.membership.version,
    });
  }

  closed(link: LinkId): void {
    if (link !== this.#link) return;
    this.#link = undefined;
    this.#leave('the connection was closed');
  }

  timer(): void {
    const { nowMs, options } = this.#member;
    if (this.#leftMs <= 0) return this.#timedOut();
    if (nowMs < this.#keptAliveMs + options.pingIntervalMs) return;
    this.#keptAliveMs = nowMs;
    // Keep the link alive while the leader's pings wait behind a snapshot or a large proposal, or are not read.
    if (this.#transfer !== undefined || this.#isReceiving || this.#isPaused) this.#send({ kind: 'pong', round: 0 });
    this.#isReceiving = false;
  }

  receiving(link: LinkId): void {
    if (link !== this.#link) return;
    this.#heardMs = this.#member.awakeMs;
    this.#isReceiving = true;
  }

  reading(state: 'paused' | 'resumed'): void {
    this.#isPaused = state === 'paused';
    this.#heardMs = this.#member.awakeMs;
  }

  advanced(): void {
    if (this.#transfer?.stage === 'installing' && this.#member.history.disk === 'open') this.#transfer = undefined;
    // An acknowledgement sent before the epoch is on disk would not survive an election.
    const acknowledges = this.#phase.kind === 'caught_up' || this.#phase.kind === 'following';
    this.#release();
    if (acknowledges) this.#send({ kind: 'ack', zxid: this.#member.history.persisted });
    this.#deliver();
  }

  status(): RoleStatus {
    const role = this.#member.roleOf(this.#member.id) === 'participant' ? 'following' : 'observing';
    return { role, phase: STATUS_PHASES[this.#phase.kind], leader: this.#leader, learners: [] };
  }

  received({ link, message, reader }: Received): void {
    if (link !== this.#link || this.#member.turning) return;
    this.#heardMs = this.#member.awakeMs;
    switch (message.kind) {
      case 'propose':
        return this.#proposed(message, reader);
      case 'commit':
        return this.#committed(message.zxid);
      case 'ping':
        return this.#send({ kind: 'pong', round: message.round });
      case 'carried':
        return this.#carried(reader);
      case 'epoch':
        return this.#promise(message);
      case 'truncate':
        return this.#truncate(message.zxid);
      case 'snapshot':
      case 'slice':
      case 'snapshot_end':
        return this.#restore(message);
      case 'new_leader':
        return this.#beginEpoch(message, reader);
      case 'up_to_date':
        return this.#caughtUp(message.zxid);
      case 'roll':
        return this.#roll(message.epoch);
      case 'join':
      case 'promise':
      case 'ack_epoch':
      case 'ack':
      case 'pong':
      case 'rolled':
        return this.#leave('it sent a learner message');
      default:
        return unreachable(message);
    }
  }

  get #state(): Notification['state'] {
    return this.#member.roleOf(this.#member.id) === 'participant' ? 'following' : 'observing';
  }

  #send(message: Message): void {
    if (this.#link !== undefined) this.#member.send(this.#link, message);
  }

  #leave(why: string): void {
    const member = this.#member;
    if (member.turning) return;
    const facts = { why, phase: this.#phase.kind };
    member.warn({ event: 'leader_left', ...facts }, `left leader ${this.#leader}; looking for a leader`);
    member.lookAgain(`left leader ${this.#leader}: ${why}`);
  }

  #timedOut(): void {
    // A member that can send but not receive would otherwise win every election.
    if (this.#phase.kind === 'dialling') this.#member.shun(this.#election.vote, this.#member.options.resendMsMax);
    this.#leave('it timed out');
  }

  /** Leaves a leader that would destroy this member's data. */
  #refuse(obstacle: Obstacle): void {
    const member = this.#member;
    member.obstructed(obstacle);
    member.shun(this.#election.vote, member.options.initTimeoutMs);
    this.#leave('it lacks data that this member has');
  }

  #findObstacle(leader: LeaderHistory): Obstacle | undefined {
    const { cluster, committed, starts, history } = this.#member;
    if (cluster === undefined) return undefined;
    if (cluster !== leader.cluster) return otherCluster(cluster, { member: this.#leader, cluster: leader.cluster });
    const isAhead = lacksWrites(leader, { committed, starts, lastZxid: history.last });
    return isAhead ? leaderLacksWrites(this.#leader, committed) : undefined;
  }

  #promise({ epoch, history: offered }: MessageOfKind<'epoch'>): void {
    const { epochs, history, recovering } = this.#member;
    if (this.#phase.kind !== 'joining' && this.#phase.kind !== 'catching_up')
      return this.#leave('it sent an unexpected epoch');
    if (epoch < epochs.acceptedEpoch) {
      return this.#leave(`its epoch is ${epoch}, and ${epochs.acceptedEpoch} was already promised`);
    }
    const obstacle = offered && this.#findObstacle(offered);
    if (obstacle !== undefined) return this.#refuse(obstacle);
    const counted = epoch > epochs.acceptedEpoch;
    if (counted) this.#member.promise({ acceptedEpoch: epoch });
    this.#phase = { kind: 'catching_up' };
    const { last: lastZxid, applied: appliedZxid } = history;
    const { currentEpoch } = epochs;
    this.#send({ kind: 'promise', epoch, counted, currentEpoch, lastZxid, appliedZxid, recovering });
  }

  #truncate(zxid: number): void {
    const { history, committed } = this.#member;
    if (zxid < committed) return this.#refuse(leaderLacksWrites(this.#leader, committed));
    if (zxid < history.applied) return this.#leave('it asked to truncate applied entries');
    const facts = { after: formatZxid(zxid), was: formatZxid(history.last), leader: this.#leader };
    this.#member.info({ event: 'log_truncated', ...facts }, 'removing log entries that the leader does not have');
    history.truncate(zxid);
  }

  #restore(message: MessageOfKind<'snapshot' | 'slice' | 'snapshot_end'>): void {
    if (message.kind === 'snapshot') {
      const facts = { zxid: formatZxid(message.zxid), leader: this.#leader };
      this.#member.info({ event: 'snapshot_arrives', ...facts }, "receiving the leader's snapshot");
      this.#transfer = new SnapshotTransfer(this.#member, message.zxid);
    } else if (this.#transfer === undefined) {
      this.#leave('it sent snapshot data without starting a snapshot');
    } else if (message.kind === 'slice') {
      this.#transfer.slice(message.bytes);
    } else {
      this.#transfer.end(message.lastZxidSeen);
    }
  }

  #proposed(entry: MessageOfKind<'propose'>, payload: Reader): void {
    const { history } = this.#member;
    if (entry.zxid <= history.last) return this.#leave(`it proposed ${formatZxid(entry.zxid)} out of order`);
    this.#member.tally.received += 1;
    history.append(entry, payload);
  }

  #carried(reader: Reader): void {
    if (!this.#member.deliverToHost(this.#leader, reader)) this.#leave('it sent a malformed message');
  }

  #committed(zxid: number): void {
    this.#member.history.commit(zxid);
    this.#deliver();
  }

  #beginEpoch({ epoch, membership }: MessageOfKind<'new_leader'>, reader: Reader): void {
    if (epoch !== this.#member.epochs.acceptedEpoch)
      return this.#leave(`it started epoch ${epoch}, which this member had not promised`);
    this.#member.host.readShared(reader);
    if (reader.remaining > 0) this.#starts = readStarts(reader);
    this.#member.reconfigure(membership);
    this.#member.history.beginEpoch(epoch);
    this.#release();
    this.#deliver();
  }

  #caughtUp(zxid: number): void {
    if (this.#phase.kind !== 'caught_up') return this.#leave('it sent up_to_date before synchronization finished');
    this.#phase = { kind: 'caught_up', upTo: zxid };
    this.#committed(zxid);
  }

  #roll(epoch: number): void {
    if (epoch <= this.#member.epochs.acceptedEpoch) return this.#leave(`epoch ${epoch} was already promised`);
    this.#member.promise({ acceptedEpoch: epoch });
    this.#send({ kind: 'rolled', epoch });
  }

  /** Persists the log, then the epoch, then acknowledges both. An incomplete history must never look complete. */
  #release(): void {
    const { history } = this.#member;
    history.release((epoch) => {
      this.#member.promise({ currentEpoch: epoch });
      this.#send({ kind: 'ack_epoch', epoch, zxid: history.persisted });
      if (this.#phase.kind !== 'catching_up') return;
      this.#phase = { kind: 'caught_up', upTo: undefined };
    });
  }

  #deliver(): void {
    const { history } = this.#member;
    if (this.#transfer !== undefined) return this.#transfer.deliver();
    history.deliver(this.#member, history.applicable, (change) => this.#member.reconfigure(change));
    const phase = this.#phase;
    if (phase.kind === 'caught_up' && phase.upTo !== undefined && history.applied >= phase.upTo) this.#follow();
    if (this.#phase.kind !== 'following') return;
    if (this.#starts !== undefined) this.#member.starts = this.#starts;
    this.#member.noteCommitted();
  }

  #follow(): void {
    this.#phase = { kind: 'following' };
    this.#heardMs = this.#member.awakeMs;
    this.#member.serves();
    const { nowMs, tally, host } = this.#member;
    const tookMs = nowMs - this.#startedMs;
    tally.syncs.note(tookMs);
    const facts = { epoch: this.#member.epochs.currentEpoch, tookMs };
    this.#member.info({ event: 'following', ...facts }, `following ${this.#leader}`);
    host.follows(this.#leader);
  }
}
