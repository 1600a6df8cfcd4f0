export declare function parseRetryAfterMs(header: string, now: number): number | undefined;
