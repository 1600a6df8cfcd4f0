export interface Rate {
    readonly limit: number;
    readonly periodMs: number;
    readonly burst: number;
}
export declare const RATE_AMOUNT_MAX = 1000000000;
export declare const RATE_PERIOD_MS_MAX: 86400000;
export declare function parseRate(text: string): Rate | string;
export declare function defaultBurst({ limit, periodMs }: Omit<Rate, "burst">): number;
export declare function formatRate({ limit, periodMs }: Omit<Rate, "burst">): string;
export interface RateUsage {
    readonly used: number;
    readonly at: number;
    readonly rate: Rate;
}
export declare const TOKEN_EPSILON = 1e-7;
export declare function usedAt(usage: RateUsage, rate: Rate, now: number): number;
export declare function usedMaxAfterChange({ used, rate: before }: Omit<RateUsage, "at">, rate: Rate): number;
export declare function isSameRate(a: Rate, b: Rate): boolean;
export declare function waitForTokens(rate: Rate, { used, cost }: {
    readonly used: number;
    readonly cost: number;
}): number;
export declare const UNSTORED_MS_MAX = 1000;
export declare function unstoredMax({ limit, periodMs, burst }: Rate): number;
