import { ConsistentHash } from './consistent-hash.ts';
import { LeastLoad } from './least-load.ts';
import type { Policy } from './policy.ts';
import { RoundRobin } from './round-robin.ts';
import { TwoChoices } from './two-choices.ts';
import { WeightedRandom } from './weighted-random.ts';

const policies = {
  'round-robin': () => new RoundRobin(),
  random: () => new WeightedRandom(),
  'least-load': () => new LeastLoad(),
  'two-choices': () => new TwoChoices(),
  hash: () => new ConsistentHash(),
} as const satisfies Readonly<Record<string, () => Policy>>;

/** The name of a policy on the command line or in configuration. */
export type PolicyName = keyof typeof policies;

/** All policy names. */
export const policyNames = Object.keys(policies) as readonly PolicyName[];

/** Creates the policy with the given name. */
export function policyOf(name: PolicyName): Policy {
  return policies[name]();
}
