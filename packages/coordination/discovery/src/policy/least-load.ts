import type { Random } from '@reeve/base';
import { type Candidate, loadPerWeight, type Policy } from './policy.ts';

/**
 * Picks the instance with the lowest load per weight, counting its reported load and this caller's calls in flight.
 * Ties are broken randomly. With many callers, prefer `TwoChoices`: stale load reports send them all to one instance.
 */
export class LeastLoad implements Policy {
  readonly #random: Random;

  constructor(random: Random = Math.random) {
    this.#random = random;
  }

  choose(candidates: readonly Candidate[]): Candidate | undefined {
    let least = Number.POSITIVE_INFINITY;
    let equals: Candidate[] = [];
    for (const candidate of candidates) {
      const busy = loadPerWeight(candidate);
      if (busy > least) continue;
      if (busy < least) equals = [];
      least = busy;
      equals.push(candidate);
    }
    return equals[Math.floor(this.#random() * equals.length)];
  }
}
