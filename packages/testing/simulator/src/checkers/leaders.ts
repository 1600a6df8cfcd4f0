import type { MemberId } from '@reeve/zab';
import type { Violation } from '../violation.ts';

/** Checks that each epoch has at most one leader. */
export class Leaders {
  readonly #byEpoch = new Map<number, MemberId>();
  readonly #report: (rule: Violation['rule'], message: string) => void;

  constructor(report: (rule: Violation['rule'], message: string) => void) {
    this.#report = report;
  }

  /** The number of epochs that had a leader. */
  get epochs(): number {
    return this.#byEpoch.size;
  }

  /** Records that a leader has announced an epoch that a quorum accepted. */
  named(leader: MemberId, epoch: number): void {
    const known = this.#byEpoch.get(epoch);
    if (known === undefined) this.#byEpoch.set(epoch, leader);
    else if (known !== leader)
      this.#report('one-leader-per-epoch', `members ${known} and ${leader} both led epoch ${epoch}`);
  }
}
