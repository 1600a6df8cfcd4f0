import type { Tree } from '@reeve/tree';
import { diverged, type MemberId, REVISIONS, type Zab } from '@reeve/zab';
import { type MemberMessage, sendMemberMessage } from '../member-messages.ts';
import type { DataOrigin, Outbox } from '../outbox.ts';
import { OwnDigest } from './own-digest.ts';
import { judgeDigests, type MemberDigest, type MemberVerdict } from './verdict.ts';

/** The pause between two rounds. */
const PAUSE_MS = 10_000;
/** How long the leader waits for the other digests after it has its own. */
const WAIT_MS_MAX = 15_000;

/** The outcome of one round. */
export interface ComparisonResult {
  readonly round: number;
  readonly zxid: number;
  readonly members: readonly MemberVerdict[];
}

/** What a member knows about the agreement of the replicas. */
export interface ComparisonStatus {
  /** The number of rounds that this member has begun as leader. */
  readonly rounds: number;
  /** The latest result, while this member leads. */
  readonly result: ComparisonResult | undefined;
  /** The number of digests that this member has computed, in any role. */
  readonly digests: number;
}

interface Round {
  readonly round: number;
  readonly zxid: number;
  readonly awaited: Set<MemberId>;
  readonly digests: Map<MemberId, MemberDigest>;
  deadlineMs: number;
}

export interface ComparisonsOptions {
  readonly id: MemberId;
  readonly tree: Tree;
  readonly zab: Zab;
  readonly outbox: Outbox;
  /** Whether the data on disk is an unconfirmed copy. */
  readonly isCopy: boolean;
}

type MessageOfKind<K extends MemberMessage['kind']> = Extract<MemberMessage, { kind: K }>;

/**
 * Checks that all members have the same tree (docs/internals/adr/0056). In each round the leader names a zxid, every
 * member computes its digest at that zxid, and a member that differs from the majority stops serving.
 */
export class Comparisons {
  readonly #options: ComparisonsOptions;
  readonly #own: OwnDigest;
  /** The members whose latest link supports comparisons. */
  readonly #capable = new Set<MemberId>();
  /** The learners that have offered to take part since they last connected to this leader. */
  readonly #learners = new Set<MemberId>();
  #round: Round | undefined;
  #rounds = 0;
  #digests = 0;
  #result: ComparisonResult | undefined;
  #nowMs = 0;
  /** When the next round is due. Undefined unless this member leads. */
  #dueMs: number | undefined;
  #hasDiverged = false;
  #isCopy: boolean;

  constructor(options: ComparisonsOptions) {
    this.#options = options;
    this.#own = new OwnDigest(options.tree);
    this.#isCopy = options.isCopy;
  }

  get hasDiverged(): boolean {
    return this.#hasDiverged;
  }

  get status(): ComparisonStatus {
    return { rounds: this.#rounds, result: this.#result, digests: this.#digests };
  }

  linkOpened(peer: MemberId, revision: number = REVISIONS.original): void {
    if (revision >= REVISIONS.verified) this.#capable.add(peer);
    else this.#capable.delete(peer);
    this.#learners.delete(peer);
    this.#round?.awaited.delete(peer);
    this.#round?.digests.delete(peer);
  }

  leads(): void {
    this.#dueMs = Number.POSITIVE_INFINITY;
  }

  follows(leader: MemberId): void {
    if (this.#capable.has(leader)) this.#send(leader, { kind: 'comparable' });
  }

  looks(): void {
    this.#own.cancel();
    this.#learners.clear();
    this.#round = undefined;
    this.#result = undefined;
    this.#dueMs = undefined;
  }

  /** Records that a leader's snapshot replaces this member's data, or that a comparison has confirmed such a copy. */
  setOrigin(origin: DataOrigin): void {
    this.#isCopy = origin === 'copied';
    this.#options.outbox.origin = origin;
  }

  /** Makes a leader begin a round as soon as the current one has ended. */
  request(): void {
    if (this.#dueMs !== undefined) this.#dueMs = 0;
  }

  /** Call it after each transaction. */
  applied(zxid: number): void {
    this.#own.applied(zxid);
  }

  /** Does the work that is due. Call it several times per second. */
  advance(nowMs: number): void {
    this.#nowMs = nowMs;
    this.#own.advance(nowMs);
    if (this.#round !== undefined) this.#endIfComplete(this.#round);
    if (this.#round === undefined && this.#dueMs !== undefined && nowMs >= this.#dueMs) this.#begin();
  }

  /** A new learner is compared at once, because it may have loaded damaged data. */
  learnerJoined(learner: MemberId): void {
    this.#learners.add(learner);
    this.request();
  }

  /** The leader's request follows its proposal of that zxid and precedes any later one, so the tree is not past it. */
  digestRequested(leader: MemberId, { round, zxid }: MessageOfKind<'compare'>): void {
    this.#compute(zxid, (digest) => this.#send(leader, { kind: 'digest', round, ...digest }));
  }

  digestReceived(member: MemberId, { round: number, digest, isCopy }: Omit<MessageOfKind<'digest'>, 'kind'>): void {
    const round = this.#round;
    if (round?.round !== number || !round.awaited.delete(member)) return;
    round.digests.set(member, { digest, isCopy });
    for (const { id, verdict } of judgeDigests(round.digests, this.#options.zab.membership)) {
      if (verdict !== 'differs') continue;
      if (id === this.#options.id) this.diverged(round.zxid);
      else if (this.#learners.delete(id)) this.#send(id, { kind: 'diverged', zxid: round.zxid });
    }
    this.#endIfComplete(round);
  }

  /** Takes this member out of the ensemble, because its tree differed from the majority's at `zxid`. */
  diverged(zxid: number): void {
    if (!this.#hasDiverged) this.#options.outbox.differences.push({ kind: 'diverged', zxid });
    this.withdraw(zxid);
  }

  /** Like `diverged`, for a member that had already diverged before its start. */
  withdraw(zxid: number): void {
    this.#hasDiverged = true;
    this.#options.zab.withdraw(diverged(zxid));
  }

  #begin(): void {
    const { id, zab, tree } = this.#options;
    this.#rounds += 1;
    this.#dueMs = Number.POSITIVE_INFINITY;
    const zxid = Math.max(zab.lastLogged, tree.lastZxid);
    const awaited = new Set([id, ...this.#learners]);
    const round: Round = { round: this.#rounds, zxid, awaited, digests: new Map(), deadlineMs: Infinity };
    this.#round = round;
    for (const learner of this.#learners) this.#send(learner, { kind: 'compare', round: round.round, zxid });
    this.#compute(zxid, (digest) => {
      round.deadlineMs = this.#nowMs + WAIT_MS_MAX;
      this.digestReceived(id, { round: round.round, ...digest });
    });
  }

  #compute(zxid: number, then: (digest: MemberDigest) => void): void {
    const done = (digest: string): void => {
      this.#digests += 1;
      then({ digest, isCopy: this.#isCopy });
    };
    this.#own.request({ zxid, done });
  }

  #endIfComplete({ round, zxid, awaited, digests, deadlineMs }: Round): void {
    const { id, zab, outbox } = this.#options;
    for (const learner of this.#learners) if (!zab.isLinked(learner)) this.#learners.delete(learner);
    const isWaiting = [...awaited].some((member) => member === id || this.#learners.has(member));
    if (isWaiting && this.#nowMs < deadlineMs) return;
    const result = { round, zxid, members: judgeDigests(digests, zab.membership) };
    if (isDisputed(result) && !isDisputed(this.#result)) outbox.differences.push({ kind: 'disputed', result });
    for (const { id: member, isCopy } of result.members) {
      if (isCopy || digests.get(member)?.isCopy !== true) continue;
      if (member === id) this.setOrigin('confirmed');
      else if (this.#learners.has(member)) this.#send(member, { kind: 'confirmed' });
    }
    this.#result = result;
    this.#round = undefined;
    if (this.#learners.size > 0) this.#dueMs = Math.min(this.#dueMs ?? 0, this.#nowMs + PAUSE_MS);
  }

  #send(to: MemberId, message: MemberMessage): void {
    sendMemberMessage(this.#options.zab, to, message);
  }
}

/** Whether the replicas differ, and no majority shows which of them is wrong. */
export function isDisputed(result: ComparisonResult | undefined): boolean {
  return result?.members.some(({ verdict }) => verdict === 'disputed') ?? false;
}
