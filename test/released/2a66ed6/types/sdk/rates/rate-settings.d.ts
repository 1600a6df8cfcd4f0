import type { Coordination, RequestOptions } from '../../client/index.ts';
import { type Layout, type Rate, type RateLimits, type RateTarget } from '../../tasks/index.ts';
export interface RateLimit {
    readonly kind: "queue" | "handler" | "key";
    readonly name: string;
    readonly rate: string;
    readonly limit: number;
    readonly periodMs: number;
    readonly burst: number;
}
export interface SetRateLimit extends RateLimit {
    readonly warnings: readonly string[];
}
export interface RateChange extends RequestOptions {
    readonly target: RateTarget;
    readonly by: string;
}
export declare function checkRate(text: unknown, burst?: unknown): Rate;
export declare function checkRateTarget(target: RateTarget): RateTarget;
export declare function readRateLimits(client: Coordination, layout: Layout, request: RequestOptions): Promise<RateLimits>;
export declare function listRateLimits(limits: RateLimits): readonly RateLimit[];
export declare function setRateLimit(client: Coordination, layout: Layout, { target, rate, by, ...request }: RateChange & {
    readonly rate: Rate;
}): Promise<SetRateLimit>;
export declare function removeRateLimit(client: Coordination, layout: Layout, { target, by, ...request }: RateChange): Promise<boolean>;
