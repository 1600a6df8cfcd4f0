import type { Random } from '../../base/index.ts';
import type { Candidate, Policy } from './policy.ts';
export declare class WeightedRandom implements Policy {
    #private;
    constructor(random?: Random);
    choose(candidates: readonly Candidate[]): Candidate | undefined;
}
