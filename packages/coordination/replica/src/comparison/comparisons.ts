import type { Tree } from '@reeve/tree';
import { disputed, diverged, type MemberId, type Zab } from '@reeve/zab';
import { type MemberMessage, sendMemberMessage } from '../member-messages.ts';
import type { Outbox, Standing } from '../outbox.ts';
import { OwnDigest } from './own-digest.ts';
import { type ComparisonResult, judgeDigests, type MemberDigest } from './verdict.ts';

/** The pause between two rounds. */
const PAUSE_MS = 10_000;
/** How long the leader waits for the other digests after it has its own. */
const WAIT_MS_MAX = 15_000;

/** What a member knows about the agreement of the replicas. */
export interface ComparisonStatus {
  /** The number of rounds that this member has begun as leader. */
  readonly rounds: number;
  /** The latest result, while this member leads. */
  readonly result: ComparisonResult | undefined;
  /** Whether this member's data has differed from another's, and no majority has confirmed it since. */
  readonly isDisputed: boolean;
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
  readonly standing: Standing;
  readonly isEnabled: boolean;
}

type MessageOfKind<K extends MemberMessage['kind']> = Extract<MemberMessage, { kind: K }>;

/**
 * Checks that all members have the same tree (docs/internals/adr/0056). In each round the leader names a zxid, every
 * member computes its digest at that zxid, and a member that differs from the majority stops serving.
 */
export class Comparisons {
  readonly #options: ComparisonsOptions;
  readonly #own: OwnDigest;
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
  #standing: Standing;
  /** A copy keeps its standing in a dispute, but has to report it too. */
  #hasDiffered = false;

  constructor(options: ComparisonsOptions) {
    this.#options = options;
    this.#own = new OwnDigest(options.tree);
    this.#standing = options.standing;
  }

  get hasDiverged(): boolean {
    return this.#hasDiverged;
  }

  /** While it is disputed, the member takes no snapshot: its memory may be damaged and its files intact. */
  get isDisputed(): boolean {
    return this.#standing === 'disputed';
  }

  get status(): ComparisonStatus {
    const isDisputed = this.isDisputed || this.#hasDiffered;
    return { rounds: this.#rounds, result: this.#result, isDisputed, digests: this.#digests };
  }

  linkOpened(peer: MemberId): void {
    this.#learners.delete(peer);
    this.#round?.awaited.delete(peer);
    this.#round?.digests.delete(peer);
  }

  leads(): void {
    this.#dueMs = Number.POSITIVE_INFINITY;
  }

  follows(leader: MemberId): void {
    if (this.#options.isEnabled) this.#send(leader, { kind: 'comparable' });
  }

  looks(): void {
    this.#own.cancel();
    this.#learners.clear();
    this.#round = undefined;
    this.#result = undefined;
    this.#dueMs = undefined;
  }

  /**
   * Decides whether a leader's snapshot may replace this member's data. Disputed data may be the last intact replica,
   * so the member leaves instead. The others have committed writes without it, so they keep their quorum.
   */
  acceptSnapshot(): boolean {
    if (this.isDisputed) {
      this.#hasDiverged = true;
      this.#options.zab.withdraw(disputed());
    } else this.#setStanding('copied');
    return !this.isDisputed;
  }

  /**
   * A member whose data becomes disputed loads its files again, once. That repairs damaged memory before a snapshot can
   * spread it, and otherwise leaves the files as a true record of what the member serves.
   */
  judged({ isConfirmed }: { readonly isConfirmed: boolean }): void {
    this.#hasDiffered = !isConfirmed;
    if (isConfirmed) return this.#setStanding('trusted');
    if (this.#standing !== 'trusted') return;
    this.#setStanding('disputed');
    const { outbox, tree } = this.#options;
    outbox.differences.push({ kind: 'reloads', hasDamagedMemory: tree.hasDamagedMemory() });
    outbox.zab.restart = 'needed';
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
      then({ digest, isCopy: this.#standing === 'copied' });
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
    for (const { id: member, isConfirmed, verdict } of result.members) {
      if (!isConfirmed && verdict !== 'disputed') continue;
      if (member === id) this.judged({ isConfirmed });
      else if (this.#learners.has(member)) this.#send(member, { kind: 'judged', isConfirmed });
    }
    this.#result = result;
    this.#round = undefined;
    if (this.#learners.size > 0) this.#dueMs = Math.min(this.#dueMs ?? 0, this.#nowMs + PAUSE_MS);
  }

  #setStanding(standing: Standing): void {
    if (standing !== this.#standing) this.#options.outbox.standing = standing;
    this.#standing = standing;
  }

  #send(to: MemberId, message: MemberMessage): void {
    sendMemberMessage(this.#options.zab, to, message);
  }
}

/** Whether the replicas differ, and no majority shows which of them is wrong. */
export function isDisputed(result: ComparisonResult | undefined): boolean {
  return result?.members.some(({ verdict }) => verdict === 'disputed') ?? false;
}
