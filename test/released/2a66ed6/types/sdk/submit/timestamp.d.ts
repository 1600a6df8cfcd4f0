export declare const DATE_MS_MAX = 8640000000000000;
export declare function toTimestamp(time: Date | number | string): number | undefined;
