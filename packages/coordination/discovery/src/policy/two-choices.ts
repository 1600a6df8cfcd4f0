import type { Random } from '@reeve/base';
import { type Candidate, loadPerWeight, type Policy } from './policy.ts';

/**
 * Samples two instances at random and picks the one with the lower load per weight. It balances almost as well as
 * `LeastLoad`, without herding on stale load reports (Mitzenmacher, "The power of two choices", 1996).
 */
export class TwoChoices implements Policy {
  readonly #random: Random;

  constructor(random: Random = Math.random) {
    this.#random = random;
  }

  choose(candidates: readonly Candidate[]): Candidate | undefined {
    const first = Math.floor(this.#random() * candidates.length);
    if (candidates.length < 2) return candidates[first];
    const step = 1 + Math.floor(this.#random() * (candidates.length - 1));
    const [one, other] = [candidates[first], candidates[(first + step) % candidates.length]] as [Candidate, Candidate];
    return loadPerWeight(other) < loadPerWeight(one) ? other : one;
  }
}
