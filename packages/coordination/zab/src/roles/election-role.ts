import type { LinkId } from '../event.ts';
import type { Member } from '../member.ts';
import type { MemberId, Membership } from '../membership.ts';
import type { Notification, Vote } from '../notification.ts';
import { awaitingMembers, majorityLost, otherCluster } from '../obstacle.ts';
import { compareVotes, formatVote } from '../vote.ts';
import type { EarlyLink, Election, OpenedLink, Received, Role, RoleStatus } from './role.ts';

/**
 * Fast leader election. Every member broadcasts its vote and adopts the best one it receives, until a quorum votes for
 * the same member. Members that already lead or follow report that instead, and a leader with a quorum is joined.
 * Members of another cluster are ignored, and recovering members cannot stand in for absent ones.
 */
export class ElectionRole implements Role {
  readonly #member: Member;
  readonly #why: string;
  readonly #startedMs: number;
  /** The votes of other members in this round. */
  readonly #votes = new Map<MemberId, Vote>();
  /** The notifications of members that lead or follow, from any round. */
  readonly #settled = new Map<MemberId, Notification>();
  /** The last zxid of each recovering member. */
  readonly #recovering = new Map<MemberId, number>();
  /** The members of another cluster. */
  readonly #strangers = new Set<MemberId>();
  readonly #early = new Map<LinkId, EarlyLink>();
  /** Backs off the next decision after repeated failures to lead or follow. */
  readonly #decideAtMs: number;
  #vote: Vote;
  /** The cluster of the member that `#vote` names, if it is another member. */
  #cluster: string | undefined;
  /** Since when a majority agrees that may lack committed entries. */
  #uncoveredSinceMs: number | undefined;
  /** When the wait for better votes ends, once a quorum agrees. */
  #settleAtMs: number | undefined;
  #resendMs: number;
  #resendAtMs: number;

  constructor(member: Member, why: string) {
    this.#member = member;
    this.#why = why;
    const { nowMs, failures, options } = member;
    this.#startedMs = nowMs;
    this.#vote = member.ownVote;
    if (member.recovering) this.#recovering.set(member.id, member.history.last);
    this.#resendMs = options.resendMs;
    this.#resendAtMs = nowMs + options.resendMs;
    const waitMs = failures < 2 ? 0 : Math.min(options.resendMsMax, options.resendMs * 2 ** (failures - 2));
    this.#decideAtMs = nowMs + waitMs;
  }

  get wakeAtMs(): number {
    const { nowMs, options } = this.#member;
    const foundAtMs = (this.#uncoveredSinceMs ?? Number.POSITIVE_INFINITY) + options.foundingWaitMs;
    const waits = [this.#decideAtMs, foundAtMs].filter((atMs) => atMs > nowMs);
    return Math.min(this.#resendAtMs, this.#settleAtMs ?? this.#resendAtMs, ...waits);
  }

  linkTo(): undefined {}

  begin(): void {
    const member = this.#member;
    member.round += 1;
    if (member.alone) return member.turn({ to: 'leading', election: this.#election, early: [] });
    const facts = { why: this.#why, round: member.round, own: formatVote(this.#vote) };
    member.info({ event: 'election_begins', ...facts }, 'looking for a leader');
    this.#broadcastVote();
    this.#decide();
  }

  end(): void {
    this.#member.closeEarlyLinks(this.#early.values());
  }

  notified(notification: Notification): void {
    const { from, membership, vote, cluster } = notification;
    const member = this.#member;
    const own = member.cluster;
    if (own !== undefined && cluster !== undefined && cluster !== own)
      return this.#onStranger(notification, own, cluster);
    this.#strangers.delete(from);
    // A vote is at least as good as the sender's own history, so an empty one shows an empty disk.
    if (notification.recovering ?? (vote.epoch === 0 && vote.zxid === 0))
      this.#recovering.set(from, notification.lastZxid ?? 0);
    else this.#recovering.delete(from);
    const hasNewerMembership = membership.version > member.membership.version;
    if (hasNewerMembership) this.#reconfigure(membership);
    if (!member.belongs(from) && !hasNewerMembership) return this.#answer(notification);
    if (member.shuns(vote)) this.#forget(from);
    else if (notification.state === 'looking') this.#onVote(notification);
    else this.#onOutcome(notification, hasNewerMembership ? 'knows_more' : 'equal');
    this.#decide();
  }

  opened({ link, peer, origin }: OpenedLink): void {
    const member = this.#member;
    if (origin === 'dialled') return member.close(link);
    // A member that dials again has abandoned its earlier link.
    for (const earlier of this.#early.values()) {
      if (earlier.peer !== peer) continue;
      this.#early.delete(earlier.link);
      member.close(earlier.link);
    }
    this.#early.set(link, { link, peer, sinceMs: member.nowMs, join: undefined });
  }

  received({ link, message }: Received): void {
    const early = this.#early.get(link);
    if (early !== undefined && message.kind === 'join') early.join = message;
  }

  closed(link: LinkId): void {
    this.#early.delete(link);
  }

  advanced(): void {}

  timer(): void {
    const member = this.#member;
    const { nowMs, options } = member;
    for (const { link, sinceMs } of this.#early.values()) {
      if (nowMs - sinceMs < options.initTimeoutMs) continue;
      this.#early.delete(link);
      member.close(link);
    }
    if (nowMs >= this.#resendAtMs) {
      this.#resendMs = Math.min(this.#resendMs * 2, options.resendMsMax);
      this.#resendAtMs = nowMs + this.#resendMs;
      this.#broadcastVote();
    }
    this.#decide();
  }

  status(): RoleStatus {
    return { role: 'looking', phase: 'electing', leader: undefined, learners: [] };
  }

  get #isParticipant(): boolean {
    return this.#member.roleOf(this.#member.id) === 'participant';
  }

  get #election(): Election {
    return { vote: this.#vote, round: this.#member.round, cluster: this.#cluster };
  }

  #broadcastVote(): void {
    this.#member.notifyAll(this.#election, 'looking');
  }

  #answer({ from, state }: Notification): void {
    if (state === 'looking') this.#member.notify(from, this.#election, 'looking');
  }

  #forget(member: MemberId): void {
    this.#votes.delete(member);
    this.#settled.delete(member);
  }

  /** A stranger is an obstacle if it leads, or if the remaining members cannot form a quorum. */
  #onStranger({ from, state }: Notification, own: string, cluster: string): void {
    const member = this.#member;
    this.#forget(from);
    this.#strangers.add(from);
    if (state === 'leading' || !member.quorum.reached((id) => !this.#strangers.has(id))) {
      member.obstructed(otherCluster(own, { member: from, cluster }));
    }
    this.#decide();
  }

  #startOver(): void {
    this.#votes.clear();
    this.#vote = this.#member.ownVote;
    this.#cluster = undefined;
    this.#settleAtMs = undefined;
  }

  /**
   * Adopts a reconfiguration that this member missed. It may form a quorum with the members that saw it, and no leader
   * may be left to deliver it.
   */
  #reconfigure(membership: Membership): void {
    const member = this.#member;
    member.reconfigure(membership);
    member.round += 1;
    this.#startOver();
    this.#broadcastVote();
  }

  #onVote(notification: Notification): void {
    const { from, vote, round } = notification;
    const member = this.#member;
    this.#settled.delete(from);
    if (member.roleOf(from) !== 'participant' || !this.#isParticipant) return;
    if (member.roleOf(vote.leader) !== 'participant') return;
    if (round < member.round) return this.#answer(notification);
    if (round > member.round) {
      member.round = round;
      this.#startOver();
      this.#adopt(notification);
      this.#broadcastVote();
    } else if (compareVotes(vote, this.#vote) > 0) {
      this.#adopt(notification);
      this.#broadcastVote();
    } else if (compareVotes(vote, this.#vote) < 0) {
      // The peer may have missed the earlier notification.
      this.#answer(notification);
    }
    this.#votes.set(from, vote);
  }

  #adopt({ vote, cluster }: Notification): void {
    if (compareVotes(vote, this.#vote) <= 0) return;
    this.#cluster = cluster;
    this.#vote = vote;
    this.#settleAtMs = undefined;
  }

  #onOutcome(notification: Notification, of: 'knows_more' | 'equal'): void {
    const { from, vote, round, state } = notification;
    const member = this.#member;
    // This member's view of the membership is stale, so it trusts the leader of the newer one. A recovering voter may
    // have helped to replace that leader, so it waits to hear from a quorum.
    const trusts = of === 'knows_more' && !(member.recovering && this.#isParticipant);
    if (trusts && state === 'leading') return this.#follow({ vote, round }, 'it leads a newer membership');
    if (member.roleOf(from) !== 'participant') return;
    this.#settled.set(from, notification);
    if (round === member.round) this.#votes.set(from, vote);
  }

  #decide(): void {
    const member = this.#member;
    if (member.turning || member.nowMs < this.#decideAtMs) return;
    if (this.#joinsLeader() || !this.#isParticipant) return;
    const agrees = (id: MemberId) => {
      const vote = id === member.id ? this.#vote : this.#votes.get(id);
      return vote !== undefined && compareVotes(vote, this.#vote) === 0;
    };
    if (!this.#mayElect(agrees)) {
      // A restarted member may have withdrawn its vote.
      this.#settleAtMs = undefined;
      return;
    }
    this.#settleAtMs ??= member.nowMs + member.options.electionSettleMs;
    const { leader } = this.#vote;
    const isCertain = this.#allVoted() || this.#settled.get(leader)?.state === 'leading';
    if (isCertain || member.nowMs >= this.#settleAtMs) this.#elect();
  }

  /** Whether the agreeing members may choose the leader (docs/internals/adr/0044). */
  #mayElect(agrees: (id: MemberId) => boolean): boolean {
    const { quorum, nowMs, options } = this.#member;
    const remembers = (id: MemberId) => !this.#recovering.has(id);
    const matches = (id: MemberId) => this.#recovering.get(id) === this.#vote.zxid;
    const isMajority = quorum.reached(agrees);
    if (!isMajority || quorum.covered({ present: agrees, remembers, matches })) {
      this.#uncoveredSinceMs = undefined;
      return isMajority;
    }
    this.#uncoveredSinceMs ??= nowMs;
    if (nowMs < this.#uncoveredSinceMs + options.foundingWaitMs) return false;
    if (!quorum.some((id) => (agrees(id) || this.#settled.has(id)) && remembers(id))) return true;
    this.#reportUncovered(agrees);
    return false;
  }

  #reportUncovered(agrees: (id: MemberId) => boolean): void {
    const member = this.#member;
    if (this.#strangers.size > 0 && member.obstacle !== undefined) return;
    const voters = member.membership.members.filter(({ role }) => role === 'participant').map(({ id }) => id);
    const recovering = voters.filter((id) => agrees(id) && this.#recovering.has(id));
    const absent = voters.filter((id) => !agrees(id));
    member.obstructed(
      absent.length > 0 ? awaitingMembers({ recovering, absent }) : majorityLost(recovering, this.#vote.leader),
    );
  }

  /** Joins a member that reports itself as leader and that a quorum follows. */
  #joinsLeader(): boolean {
    for (const { from, state, vote, round } of this.#settled.values()) {
      if (state !== 'leading' || vote.leader !== from) continue;
      if (!this.#member.quorum.reached((id) => this.#settled.get(id)?.vote.leader === from)) continue;
      this.#follow({ vote, round }, 'a quorum already follows it');
      return true;
    }
    return false;
  }

  #allVoted(): boolean {
    const { id: self, membership } = this.#member;
    return membership.members.every(({ id, role }) => role === 'observer' || id === self || this.#votes.has(id));
  }

  #elect(): void {
    const member = this.#member;
    if (this.#vote.leader !== member.id) return this.#follow(this.#election, 'a quorum voted for it');
    this.#logOutcome('elected', 'a quorum voted for it');
    member.notifyAll(this.#election, 'leading');
    member.turn({ to: 'leading', election: this.#election, early: [...this.#early.values()] });
    this.#early.clear();
  }

  #follow(election: Election, why: string): void {
    const member = this.#member;
    if (member.turning) return;
    member.round = election.round;
    this.#vote = election.vote;
    this.#logOutcome('will follow', why);
    member.notifyAll(election, this.#isParticipant ? 'following' : 'observing');
    member.turn({ to: 'learning', election });
  }

  #logOutcome(what: string, why: string): void {
    const { round, nowMs, tally } = this.#member;
    tally.elections.note(nowMs - this.#startedMs);
    const votes = [...this.#votes].map(([from, vote]) => `${from} for ${formatVote(vote)}`);
    const settled = [...this.#settled.values()].map(({ from, state, vote }) => `${from} ${state} ${vote.leader}`);
    const facts = {
      why,
      round,
      vote: formatVote(this.#vote),
      votes: votes.join(', '),
      settled: settled.join(', '),
      tookMs: nowMs - this.#startedMs,
      begun: this.#why,
    };
    this.#member.info({ event: 'election_ends', ...facts }, `${what} ${this.#vote.leader}`);
  }
}
