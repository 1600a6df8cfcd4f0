import type { Candidate, Policy } from './policy.ts';
export declare class RoundRobin implements Policy {
    #private;
    choose(candidates: readonly Candidate[]): Candidate | undefined;
}
