import { type Backoff, type Random } from '../../base/index.ts';
export type Outcome = "ok" | "failed" | "unknown";
export interface EjectionOptions {
    readonly failures?: number;
    readonly backoff?: Backoff;
}
export declare class CallTracker {
    #private;
    constructor({ failures, backoff }?: EjectionOptions, random?: Random);
    inFlight(id: string): number;
    isEjected(id: string, now: number): boolean;
    called(id: string): void;
    answered(id: string, outcome: Outcome, now: number): number | undefined;
    forget(id: string): void;
}
