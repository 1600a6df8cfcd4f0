import { type Rate, type RateBucket, type RateTarget, type RateUsage } from '../../tasks/index.ts';
export interface Charge {
    readonly bucketId: string;
    readonly cost: number;
    readonly plannedAt: number;
    readonly refillMs: number;
}
interface Bucket extends RateTarget {
    readonly id: string;
    used: number;
    at: number;
    rate: Rate;
    inFlight: number;
    forgiven: number;
    expiresAt: number;
}
export declare class TokenBuckets {
    #private;
    constructor(since: number);
    used(target: RateBucket, now: number): number;
    charge(target: RateBucket, cost: number, now: number): Charge;
    settle(charge: Charge, now: number): Bucket | undefined;
    refund({ bucketId, cost }: Charge): Bucket | undefined;
    toStore(bucketId: string, now: number): Omit<RateUsage, "at"> | undefined;
    restore(target: RateBucket, usage: RateUsage, now: number): void;
    changeRates(findRate: (target: RateTarget) => Rate | undefined, now: number): void;
    has(bucketId: string): boolean;
    forgetFull(now: number): readonly string[];
}
export {};
