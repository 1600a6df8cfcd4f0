export declare const DURATION_UNITS: {
    readonly ms: 1;
    readonly s: 1000;
    readonly m: 60000;
    readonly h: 3600000;
    readonly d: 86400000;
};
export declare function parseDurationMs(text: string): number | undefined;
export declare function isNegativeDuration(value: unknown): boolean;
export declare function parseMebibytes(text: string): number | undefined;
export declare const DURATION_MS_MAX: number;
