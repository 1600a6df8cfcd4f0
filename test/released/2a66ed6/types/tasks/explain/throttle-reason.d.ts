import type { RateTarget } from '../limits/rate-limits.ts';
export interface Throttle extends RateTarget {
    readonly isHold?: boolean;
    readonly nextAt?: number | undefined;
}
interface ThrottleReason {
    readonly code: "key_held" | `${Throttle["kind"]}_rate_limited`;
    readonly message: string;
}
export declare function describeThrottle({ kind, name, isHold, nextAt }: Throttle, now: number): ThrottleReason;
export {};
