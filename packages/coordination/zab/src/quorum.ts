import type { MemberId, Membership } from './membership.ts';

type Witnesses = Readonly<Record<'present' | 'remembers' | 'matches', (member: MemberId) => boolean>>;

function participantIds(membership: Membership): MemberId[] {
  return membership.members.filter((member) => member.role === 'participant').map((member) => member.id);
}

/**
 * A majority of the participants. During a reconfiguration, a majority of both the old and the new membership, so that
 * neither can decide alone.
 */
export class Quorum {
  readonly #electorates: readonly (readonly MemberId[])[];

  constructor(memberships: readonly Membership[]) {
    this.#electorates = memberships.map(participantIds);
  }

  /** Whether the members for which `has` returns true form a quorum. The empty set never does. */
  reached(has: (member: MemberId) => boolean): boolean {
    return this.#electorates.every((members) => {
      let count = 0;
      for (const member of members) if (has(member)) count += 1;
      return count * 2 > members.length;
    });
  }

  /**
   * Whether the `present` members must have seen every committed entry. An entry was acknowledged by a majority, so that
   * holds if the absent and the forgetful members together are no majority. If nobody is absent, a forgetful member counts
   * when its log ends where the candidate's does: their first start or their restore was interrupted.
   */
  covered({ present, remembers, matches }: Witnesses): boolean {
    return this.#electorates.every((members) => {
      const isComplete = members.every(present);
      const witnesses = members.filter((id) => present(id) && (remembers(id) || (isComplete && matches(id))));
      return witnesses.length * 2 >= members.length;
    });
  }

  /** Whether any participant matches. */
  some(has: (member: MemberId) => boolean): boolean {
    return this.#electorates.some((members) => members.some(has));
  }

  /** Returns the highest value that a quorum has reached, given each member's progress. */
  least(reachedBy: (member: MemberId) => number): number {
    let least = Number.POSITIVE_INFINITY;
    for (const members of this.#electorates) {
      const values = members.map(reachedBy).sort((a, b) => b - a);
      least = Math.min(least, values[Math.floor(members.length / 2)] ?? 0);
    }
    return least;
  }
}
