import type { TaskRequirements } from '../placement/task-requirements.ts';
import type { Layout } from '../records/layout.ts';
import { type Rate, type RateUsage } from './rate.ts';
export declare const RATES = "rates";
export interface RateTarget {
    readonly kind: "queue" | "handler" | "key";
    readonly name: string;
}
export type RateLimits = Readonly<Record<RateTarget["kind"], ReadonlyMap<string, Rate>>>;
export declare const NO_RATE_LIMITS: RateLimits;
export interface RateBucket extends RateTarget {
    readonly rate: Rate;
}
export declare function findSharedBuckets(limits: RateLimits, { queue, handler, prefetch }: Pick<TaskRequirements, "queue" | "handler" | "prefetch">): readonly RateBucket[];
export declare function findKeyBucket(limits: RateLimits, key: string): RateBucket | undefined;
export declare function costOfKey(cost: Readonly<Record<string, number>> | undefined, key: string): number;
export declare function isRateTarget({ kind, name }: RateTarget): boolean;
export declare function toRateSetting({ kind, name }: RateTarget): string;
export declare function toRate(settings: unknown): Rate | undefined;
export declare function parseRateLimits(settings: unknown): RateLimits;
export declare function toBucketId({ kind, name }: RateTarget): string;
export declare function parseBucketId(id: string): RateTarget | undefined;
export declare function throttlePath(layout: Layout, bucketId: string): string;
export declare function encodeThrottle({ used, rate }: Omit<RateUsage, "at">): Buffer;
export declare function decodeThrottle(data: Buffer | null, mtime: number): RateUsage | undefined;
