import type { Candidate, Policy } from './policy.ts';

/**
 * Smooth weighted round robin, as in nginx. On each pick every instance gains its weight in credit, and the one with
 * the most credit is chosen and pays the total weight.
 */
export class RoundRobin implements Policy {
  #credits = new Map<string, number>();

  choose(candidates: readonly Candidate[]): Candidate | undefined {
    const credits = new Map<string, number>();
    let total = 0;
    let chosen: Candidate | undefined;
    let most = Number.NEGATIVE_INFINITY;
    for (const candidate of candidates) {
      const { id, weight } = candidate.instance;
      const credit = (this.#credits.get(id) ?? 0) + weight;
      credits.set(id, credit);
      total += weight;
      if (credit <= most) continue;
      most = credit;
      chosen = candidate;
    }
    if (chosen !== undefined) credits.set(chosen.instance.id, most - total);
    // Drop the credit of instances that are not candidates, so that they get no burst when they return.
    this.#credits = credits;
    return chosen;
  }
}
