import { ConsistentHash } from './consistent-hash.ts';
import { LeastLoad } from './least-load.ts';
import type { Policy } from './policy.ts';
import { RoundRobin } from './round-robin.ts';
import { TwoChoices } from './two-choices.ts';
import { WeightedRandom } from './weighted-random.ts';
declare const policies: {
    readonly "round-robin": () => RoundRobin;
    readonly random: () => WeightedRandom;
    readonly "least-load": () => LeastLoad;
    readonly "two-choices": () => TwoChoices;
    readonly hash: () => ConsistentHash;
};
export type PolicyName = keyof typeof policies;
export declare const policyNames: readonly PolicyName[];
export declare function policyOf(name: PolicyName): Policy;
export {};
