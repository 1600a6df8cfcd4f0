import { type Random } from '../../base/index.ts';
import type { Candidate, Policy, Query } from './policy.ts';
export interface ConsistentHashOptions {
    readonly loadFactor?: number;
    readonly random?: Random;
}
export declare class ConsistentHash implements Policy {
    #private;
    constructor({ loadFactor, random }?: ConsistentHashOptions);
    choose(candidates: readonly Candidate[], query: Query): Candidate | undefined;
}
