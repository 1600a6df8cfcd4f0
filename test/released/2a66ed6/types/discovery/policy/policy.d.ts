import type { ServiceInstance } from '../instance/service-instance.ts';
export interface Candidate {
    readonly instance: ServiceInstance;
    readonly inFlight: number;
}
export interface Query {
    readonly key?: string | undefined;
}
export interface Policy {
    choose(candidates: readonly Candidate[], query: Query): Candidate | undefined;
}
export declare function loadPerWeight({ instance, inFlight }: Candidate): number;
