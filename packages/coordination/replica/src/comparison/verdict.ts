import type { MemberId, Membership } from '@reeve/zab';

/** What one member contributes to a comparison. */
export interface MemberDigest {
  readonly digest: string;
  /**
   * Whether its data is a leader's snapshot that no comparison has confirmed since. It would repeat that leader's damage,
   * so it does not count towards a majority.
   */
  readonly isCopy: boolean;
}

/** One member's part in a comparison. */
export interface MemberVerdict {
  readonly id: MemberId;
  readonly digest: string | undefined;
  /** Whether it is a copy that this comparison has not confirmed either. */
  readonly isCopy: boolean;
  /** Whether a majority, or every voting member, has its digest. */
  readonly isConfirmed: boolean;
  /**
   * `differs`: a majority of the voting members has another digest. `disputed`: the digests differ, and none has such a
   * majority. `absent`: the member gave none, because it is down or catching up.
   */
  readonly verdict: 'agrees' | 'differs' | 'disputed' | 'absent';
}

/** The outcome of one round. */
export interface ComparisonResult {
  readonly round: number;
  readonly zxid: number;
  readonly members: readonly MemberVerdict[];
}

/** Judges the digests that members have computed at one zxid. */
export function judgeDigests(given: ReadonlyMap<MemberId, MemberDigest>, { members }: Membership): MemberVerdict[] {
  const votes = members.filter(({ role }) => role === 'participant').map(({ id }) => given.get(id));
  const distinct = [...new Set([...given.values()].map(({ digest }) => digest))];
  const countVotes = (digest: string) => votes.filter((vote) => vote?.digest === digest && !vote.isCopy).length;
  const isUnanimous = distinct.length === 1 && !votes.includes(undefined);
  const majority = isUnanimous ? distinct[0] : distinct.find((digest) => countVotes(digest) * 2 > votes.length);
  const judge = (digest: string | undefined): MemberVerdict['verdict'] => {
    if (digest === undefined) return 'absent';
    if (distinct.length === 1 || digest === majority) return 'agrees';
    return majority === undefined ? 'disputed' : 'differs';
  };
  return [...new Set([...members.map(({ id }) => id), ...given.keys()])].map((id) => {
    const { digest, isCopy = false } = given.get(id) ?? {};
    const isConfirmed = digest !== undefined && digest === majority;
    return { id, digest, isCopy: isCopy && !isConfirmed, isConfirmed, verdict: judge(digest) };
  });
}
