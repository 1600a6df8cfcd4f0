export interface RetryAfterOptions {
    readonly key?: string | undefined;
    readonly useRetry?: boolean | undefined;
    readonly message?: string | undefined;
    readonly cause?: unknown;
}
export declare class RetryAfter extends Error {
    readonly name = "RetryAfter";
    readonly code = "retry_after";
    readonly delayMs: number | undefined;
    readonly key: string | undefined;
    readonly useRetry: boolean;
    constructor(delay?: number | string | Date | null, options?: RetryAfterOptions);
}
