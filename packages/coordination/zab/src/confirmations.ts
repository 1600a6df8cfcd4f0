import type { Member } from './member.ts';
import type { Quorum } from './quorum.ts';
import type { LearnerLink } from './roles/learner-link.ts';
import type { Learners } from './roles/learners.ts';

/**
 * Confirms leadership with rounds of pings. A token waits until a quorum answers a round that started after the token
 * arrived, because an answer to an earlier round proves nothing.
 */
export class Confirmations {
  readonly #member: Member;
  readonly #learners: Learners;
  #round = 0;
  #answered = 0;
  readonly #waiting: { readonly token: number; readonly round: number }[] = [];

  constructor(member: Member, learners: Learners) {
    this.#member = member;
    this.#learners = learners;
  }

  /** Starts a round. */
  ping(): void {
    this.#round += 1;
    for (const { link } of this.#learners.all) this.#member.send(link, { kind: 'ping', round: this.#round });
  }

  /** Calls the host's `confirmed` once a quorum has answered a round that starts after now. */
  confirm(token: number, quorum: Quorum): void {
    const { host, id: self } = this.#member;
    if (quorum.reached((id) => id === self)) return host.confirmed(token);
    this.#waiting.push({ token, round: this.#round + 1 });
    if (this.#answered >= this.#round) this.ping();
  }

  /** Records a learner's answer to `round`. */
  ponged(learner: LearnerLink, round: number, quorum: Quorum): void {
    learner.answered = Math.max(learner.answered, round);
    const answered = quorum.least((id) => {
      if (id === this.#member.id) return this.#round;
      const known = this.#learners.of(id);
      return known?.caughtUp ? known.answered : 0;
    });
    this.#answered = Math.max(this.#answered, answered);
    for (const token of this.#takeConfirmed()) this.#member.host.confirmed(token);
    if (this.#waiting.length > 0 && this.#answered >= this.#round) this.ping();
  }

  #takeConfirmed(): number[] {
    const count = this.#waiting.findIndex(({ round }) => round > this.#answered);
    const confirmed = this.#waiting.splice(0, count === -1 ? this.#waiting.length : count);
    return confirmed.map(({ token }) => token);
  }
}
