import { hash32, invariant, type Random } from '@reeve/base';
import { requireKnownOptions } from '../discovery-error.ts';
import type { Candidate, Policy, Query } from './policy.ts';
import { WeightedRandom } from './weighted-random.ts';

/** Options of `ConsistentHash`. */
export interface ConsistentHashOptions {
  /**
   * Limits an instance to this multiple of the caller's mean calls in flight. Excess calls go to the key's next
   * instance (Mirrokni et al., "Consistent hashing with bounded loads", 2016). Must be above 1. Default: no limit.
   */
  readonly loadFactor?: number;
  /** Used for calls without a key. Default: `Math.random`. */
  readonly random?: Random;
}

/**
 * Routes each key to the same instance for all callers, using weighted rendezvous hashing. Adding or removing an
 * instance moves only that instance's keys. Calls without a key are distributed randomly.
 */
export class ConsistentHash implements Policy {
  readonly #loadFactor: number;
  readonly #keyless: Policy;

  constructor(options: ConsistentHashOptions = {}) {
    requireKnownOptions(options, 'ConsistentHash', { loadFactor: true, random: true });
    const { loadFactor = Number.POSITIVE_INFINITY, random = Math.random } = options;
    invariant(loadFactor > 1, 'loadFactor must be greater than 1');
    this.#loadFactor = loadFactor;
    this.#keyless = new WeightedRandom(random);
  }

  choose(candidates: readonly Candidate[], query: Query): Candidate | undefined {
    if (query.key === undefined) return this.#keyless.choose(candidates, query);
    // With this seed, the hash of an id continues from the hash of the key.
    const seed = hash32(query.key, 0) ^ FNV_BASIS;
    const bound = this.#loadBound(candidates);
    let chosen: Candidate | undefined;
    let highest = Number.NEGATIVE_INFINITY;
    for (const candidate of candidates) {
      const { id, weight } = candidate.instance;
      if (candidate.inFlight >= bound * weight) continue;
      const score = weightedScore(hash32(id, seed), weight);
      // Break ties by id, so that all callers agree.
      if (score < highest || (score === highest && id > (chosen?.instance.id ?? ''))) continue;
      highest = score;
      chosen = candidate;
    }
    return chosen;
  }

  /** The limit on calls in flight per unit of weight. At least one candidate is always below it. */
  #loadBound(candidates: readonly Candidate[]): number {
    if (this.#loadFactor === Number.POSITIVE_INFINITY) return this.#loadFactor;
    let calls = 1;
    let weights = 0;
    for (const { instance, inFlight } of candidates) {
      calls += inFlight;
      weights += instance.weight;
    }
    return (this.#loadFactor * calls) / weights;
  }
}

/** The 32-bit FNV-1a offset basis. */
const FNV_BASIS = 0x811c9dc5;

/** Scores a hash so that an instance wins keys in proportion to its weight (Schindelhauer and Schomaker, 2005). */
function weightedScore(hash: number, weight: number): number {
  return -weight / Math.log((hash + 0.5) / 2 ** 32);
}
