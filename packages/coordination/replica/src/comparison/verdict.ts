import type { MemberId, Membership } from '@reeve/zab';

/** One member's part in a comparison. */
export interface MemberVerdict {
  readonly id: MemberId;
  readonly digest: string | undefined;
  /**
   * `differs`: a majority of the voting members has another digest. `disputed`: the digests differ, and none has such a
   * majority. `absent`: the member gave none, because it is down, catching up or of an older release.
   */
  readonly verdict: 'agrees' | 'differs' | 'disputed' | 'absent';
}

/** Judges the digests that members have computed at one zxid. Only voting members form the majority. */
export function judgeDigests(digests: ReadonlyMap<MemberId, string>, { members }: Membership): MemberVerdict[] {
  const votes = members.filter(({ role }) => role === 'participant').map(({ id }) => digests.get(id));
  const distinct = [...new Set(digests.values())];
  const majority = distinct.find((digest) => votes.filter((vote) => vote === digest).length * 2 > votes.length);
  const judge = (digest: string | undefined): MemberVerdict['verdict'] => {
    if (digest === undefined) return 'absent';
    if (distinct.length === 1 || digest === majority) return 'agrees';
    return majority === undefined ? 'disputed' : 'differs';
  };
  const ids = new Set([...members.map(({ id }) => id), ...digests.keys()]);
  return [...ids].map((id) => ({ id, digest: digests.get(id), verdict: judge(digests.get(id)) }));
}
