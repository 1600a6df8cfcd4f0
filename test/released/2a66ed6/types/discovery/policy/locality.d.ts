import type { Candidate, Policy, Query } from './policy.ts';
export interface LocalityOptions {
    readonly label: string;
    readonly value: string;
    readonly near: Policy;
    readonly elsewhere?: Policy;
}
export declare class Locality implements Policy {
    #private;
    constructor(options: LocalityOptions);
    choose(candidates: readonly Candidate[], query: Query): Candidate | undefined;
}
