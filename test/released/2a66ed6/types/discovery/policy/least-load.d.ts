import type { Random } from '../../base/index.ts';
import { type Candidate, type Policy } from './policy.ts';
export declare class LeastLoad implements Policy {
    #private;
    constructor(random?: Random);
    choose(candidates: readonly Candidate[]): Candidate | undefined;
}
