import { requireKnownOptions } from '../discovery-error.ts';
import type { Candidate, Policy, Query } from './policy.ts';

/** Options of `Locality`. */
export interface LocalityOptions {
  /** Instances whose `label` equals `value` are local, such as `zone` and `a`. */
  readonly label: string;
  readonly value: string;
  /** The policy for local instances. */
  readonly near: Policy;
  /** The policy when there is no local instance, such as another `Locality`. Default: `near`. */
  readonly elsewhere?: Policy;
}

/** Prefers local instances, and falls back to the others when there are none. */
export class Locality implements Policy {
  readonly #options: LocalityOptions;

  constructor(options: LocalityOptions) {
    requireKnownOptions(options, 'Locality', { label: true, value: true, near: true, elsewhere: true });
    this.#options = options;
  }

  choose(candidates: readonly Candidate[], query: Query): Candidate | undefined {
    const { label, value, near, elsewhere = near } = this.#options;
    const nearby = candidates.filter(({ instance }) => instance.labels[label] === value);
    return nearby.length > 0 ? near.choose(nearby, query) : elsewhere.choose(candidates, query);
  }
}
